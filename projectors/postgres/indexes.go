package postgres

import (
	"fmt"
	"slices"
	"strings"
)

// An index refuses an entry of more than about 2,700 bytes, but a column holds a value of any size. So the writer sets
// _long in a row that would not fit, and the indexes of fields leave such rows out. Searches and the SQL view read the
// table in two parts: the usual rows by any index, and the few long ones by an index of their own.
//
// For an ordered page, Postgres reads each part by an index that has the order, whatever that costs. So no index may
// offer an order of the long rows among all others: it would be read to its end in search of them.

const (
	// indexEntryBytesMax is the size of the values in one entry of an index, with indexValueOverhead for each.
	indexEntryBytesMax = 2600
	indexValueOverhead = 24
	// timeIndexesMax is how many dates and times have an index of their own. Each index makes writes slower.
	timeIndexesMax = 4
)

// fieldIndex is an index on columns of fields.
type fieldIndex struct {
	columns []int // in layout.Columns
	list    bool  // a GIN index on the elements of an array, and not a B-tree
	withID  bool  // the last column is _id, so that the index has the order of a page
	limited bool  // it has texts or numerics, which may not fit
	named   bool  // postgres.indexes has it
}

// fieldIndexes returns the indexes on the first dates and times, the one for facets, and those that the view names.
func (l *layout) fieldIndexes() []fieldIndex {
	var list []fieldIndex
	var facets fieldIndex
	for i := range l.Columns {
		c := &l.Columns[i]
		if isTimeType(c.Type) && !c.many() && len(list) < timeIndexesMax {
			list = append(list, fieldIndex{columns: []int{i}, withID: true})
		}
		if c.Facet {
			facets.columns = append(facets.columns, i)
		}
	}
	if len(facets.columns) > 0 {
		list = append(list, facets)
	}
	for _, names := range l.Indexes {
		x := fieldIndex{named: true}
		for _, name := range names {
			x.columns = append(x.columns, slices.IndexFunc(l.Columns, func(c column) bool { return c.Name == name }))
		}
		x.list = l.Columns[x.columns[0]].List
		x.withID = !x.list
		list = append(list, x)
	}
	for i := range list {
		list[i].limited = slices.ContainsFunc(list[i].columns, func(c int) bool {
			return l.Columns[c].Type == sqlText || l.Columns[c].Type == sqlNumeric
		})
	}
	return list
}

// fits reports whether the index can contain a row.
func (x fieldIndex) fits(id string, values []columnValue) bool {
	size := 0
	if x.withID {
		size = len(id)
	}
	for _, c := range x.columns {
		size += values[c].longest + indexValueOverhead
	}
	return !x.limited || size <= indexEntryBytesMax
}

// indexes returns the definitions of a table's indexes, after the primary key and without those of words. _deleted is the
// version of a deletion, or the constant withdrawn, and null for a document. An index on _version or _doc would be
// written to by every update.
func (l *layout) indexes() []string {
	list := []string{"(_deleted) WHERE _deleted IS NOT NULL"} // for their removal
	for i := range l.Lookups {
		list = append(list, fmt.Sprintf("(%s, _id) WHERE %[1]s IS NOT NULL", lookupColumn(i)))
	}
	if !l.Searched {
		return list
	}
	for _, x := range l.fieldIndexes() {
		if l.needsCopy(x) {
			forSQL := x
			forSQL.withID = false // only searches need the order of a page
			list = append(list, l.defineIndex(forSQL, (*column).inCopy))
		}
		list = append(list, l.defineIndex(x, func(c *column) string { return quote(c.Name) }))
	}
	for i := range l.Columns {
		if c := &l.Columns[i]; c.Type == sqlPoint {
			list = append(list, "USING gist ("+quote(c.Name)+")")
		}
	}
	if l.HasLong {
		list = append(list, "(_id) WHERE _long") // is preferred to the primary key
	}
	if slices.ContainsFunc(l.Columns, func(c column) bool { return c.As == asFlattened && c.Indexed }) {
		list = append(list, "USING gin (_packed pg_catalog.jsonb_path_ops)") // has hashes, so every value fits
	}
	return list
}

// defineIndex returns the definition of an index. Its condition is the one that every search has, so that facets are
// counted without reading the table. element returns the SQL of a column.
func (l *layout) defineIndex(x fieldIndex, element func(*column) string) string {
	var names []string
	for _, c := range x.columns {
		names = append(names, element(&l.Columns[c]))
	}
	if x.withID {
		names = append(names, "_id")
	}
	definition := "(" + strings.Join(names, ", ") + ") WHERE _deleted IS NULL"
	if x.list {
		definition = "USING gin " + definition
	}
	if l.HasLong {
		definition += " AND NOT _long"
	}
	return definition
}

// documents returns the documents of a generation, in a form in which Postgres can use all indexes.
//
// The two parts have no WHERE of their own, because the planner would then neither merge their orders nor use them for
// the inner side of a join. It reduces the CASE to _long or NOT _long in each part.
func (c *Client) documents(r *record) matches {
	all := c.undivided(r)
	if !r.HasLong {
		return all
	}
	return matches{
		from:  fmt.Sprintf(dividedBegin+"%s UNION ALL SELECT *, true FROM %[1]s) AS t", c.table(r.table)),
		where: all.where + " AND CASE WHEN t._part THEN t._long ELSE NOT t._long END",
	}
}

const dividedBegin = "(SELECT *, false AS _part FROM "

// firstOfParts is sql for the id and a column of the first rows in an order. It limits each part by itself. Otherwise the
// planner prices the sort of the long rows as one of the whole table, and prefers to sort all matches of a filter.
func (m matches) firstOfParts(column, orderAndLimit string) string {
	if !strings.HasPrefix(m.from, dividedBegin) {
		return m.sql()
	}
	return fmt.Sprintf("((%s AND NOT t._part%s) UNION ALL (%[1]s AND t._part%[2]s)) AS t", "SELECT t._id, "+column+" FROM "+m.sql(), orderAndLimit)
}

// undivided returns the documents of a generation for a statement that needs no partial index.
func (c *Client) undivided(r *record) matches {
	return matches{c.table(r.table) + " AS t", "t._deleted IS NULL"}
}
