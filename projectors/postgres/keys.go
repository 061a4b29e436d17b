package postgres

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/views"
)

// A field whose values Postgres does not compare by their bytes has a second column. That
// has the keys of package sqlvalue. Such columns follow all others, and no reader can name them.

// isKey reports whether the column has the keys of another one.
func (c *column) isKey() bool { return c.KeyRules != "" }

// compareAsSQL makes searches compare the column's values as a field says.
func (l *layout) compareAsSQL(c *column, f *views.Field) {
	if f.SQL == nil || c.Type != sqlText || c.As == asNone || c.NoValues {
		return
	}
	c.SQL = new(*f.SQL)
	if c.SQL.Type.Class == row.Enum {
		if l.Labels == nil {
			l.Labels = map[string][]string{}
		}
		l.Labels[c.Path], c.SQL.Type.Labels = f.SQL.Comparer().Labels(), ""
	}
}

// spec returns column.SQL with the labels of an enum.
func (l *layout) spec(c *column) *sqlvalue.FieldSpec {
	if c.SQL == nil || c.SQL.Type.Class != row.Enum {
		return c.SQL
	}
	spec := *c.SQL
	spec.Type.Labels = strings.Join(append(slices.Clip(l.Labels[c.Path]), ""), "\x00")
	return &spec
}

// withLabelsOf returns the generation with the labels that its enums have in a newer layout.
func (r *record) withLabelsOf(current *layout) *record {
	if len(r.Labels) == 0 {
		return r
	}
	newer := *r
	newer.Labels = make(map[string][]string, len(r.Labels))
	for path, labels := range r.Labels {
		if now, ok := current.Labels[path]; ok && current.at(path).SQL.Type == r.at(path).SQL.Type {
			labels = now
		}
		newer.Labels[path] = labels
	}
	return &newer
}

// at returns the column of a field that has column.SQL.
func (l *layout) at(path string) *column {
	return &l.Columns[slices.IndexFunc(l.Columns, func(c column) bool { return c.Path == path && c.SQL != nil })]
}

// addKeys adds the columns of keys, after the others were placed. It packs those for which the table has no room.
func (l *layout) addKeys() {
	room := tableColumnsMax - len(l.Lookups)
	for i := range l.Columns {
		if !l.Columns[i].Packed {
			room--
		}
	}
	for i := range len(l.Columns) {
		c := &l.Columns[i]
		if c.SQL == nil || !c.SQL.Comparer().HasKeys() {
			continue
		}
		// No other key of _packed begins with two dots.
		key := column{Path: ".." + c.Path, Type: sqlText, List: c.List, Nest: c.Nest, Hidden: true, KeyRules: c.SQL.Comparer().Rules()}
		if key.Packed = room <= 0; !key.Packed {
			key.Name = "_key" + strconv.Itoa(i)
			room--
		}
		c.Key = len(l.Columns)
		l.Columns = append(l.Columns, key)
	}
}

// addKeyIndexes adds a copy of each index whose searches compare keys. The SQL view and prefixes still use the original.
// A search asks for equal values in the first columns of an index, and for the order of the last.
func (l *layout) addKeyIndexes() {
	for _, names := range l.Indexes {
		keyed := slices.Clone(names)
		for i, name := range names {
			c := &l.Columns[slices.IndexFunc(l.Columns, func(c column) bool { return c.Name == name })]
			if c.Key > 0 && !l.Columns[c.Key].Packed && (i == len(names)-1 && !c.List || c.SQL.Comparer().EqualsByKey()) {
				keyed[i] = l.Columns[c.Key].Name
			}
		}
		if !slices.Equal(keyed, names) {
			l.Indexes = append(l.Indexes, keyed)
		}
	}
}

// compared returns a column, or that of its keys.
func (l *layout) compared(c *column, byKey bool) *column {
	if byKey {
		return &l.Columns[c.Key]
	}
	return c
}

// comparers returns the comparer of each column that has keys, by its index.
func (l *layout) comparers() []*sqlvalue.Comparer {
	list := make([]*sqlvalue.Comparer, len(l.Columns))
	for i := range l.Columns {
		if c := &l.Columns[i]; c.Key > 0 {
			list[i] = c.SQL.Comparer()
		}
	}
	return list
}

// rank returns the position of a value among the labels of an enum. An unknown label comes after them.
func rank(st *statement, labels []string, value string) string {
	return fmt.Sprintf("(CASE WHEN %s IS NOT NULL THEN COALESCE(pg_catalog.array_position(%s, %[1]s), %[3]d) END)", value, st.list(labels, sqlText), len(labels)+1)
}
