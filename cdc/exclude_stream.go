package cdc

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// hiddenColumns has, for each column that the stream sends, whether its values are dropped. nil hides none.
type hiddenColumns []bool

// hide determines the excluded columns of a Relation message. now is the table in the catalog with all columns that are
// sent, or nil if it was dropped. known has its registered definitions, the newest last.
//
// The message has the names that the columns had at the time of the change, and no numbers. While the stream is behind,
// an excluded column can therefore have a name that was never seen. So hide treats a column at its position as
// excluded, unless that is known to be a different column.
func (t tableExclusions) hide(rel relation, now *row.Schema, known []*row.Schema) hiddenColumns {
	if len(t.names)+len(t.columns) == 0 {
		return nil
	}
	if now == nil {
		now = &row.Schema{}
	}
	hidden := make(hiddenColumns, len(rel.columns))
	current := slices.EqualFunc(rel.columns, now.Columns, func(a relationColumn, b row.Column) bool {
		return a.name == b.Name && a.typ == b.Type.OID && a.mod == b.Type.Mod
	})
	if current {
		for i := range hidden {
			hidden[i] = t.has(&now.Columns[i])
		}
		return hidden
	}
	numbers := columnNumbers(rel, append(slices.Clip(known), now))
	for i, c := range rel.columns {
		hidden[i] = t.has(&row.Column{Name: c.name, Number: numbers[i]})
	}
	for _, e := range t.columns {
		hidden.find(e, rel, numbers, now)
	}
	return hidden
}

// columnNumbers returns the number of each column of a message in the last definition that has its name, or 0.
func columnNumbers(rel relation, definitions []*row.Schema) []int16 {
	numbers := make([]int16, len(rel.columns))
	for i, c := range rel.columns {
		for _, s := range definitions {
			if at := s.Column(c.name); at >= 0 && s.Columns[at].Number != 0 {
				numbers[i] = s.Columns[at].Number
			}
		}
	}
	return numbers
}

// find hides the columns of an older message that may be the excluded column e.
func (h hiddenColumns) find(e excludedColumn, rel relation, numbers []int16, now *row.Schema) {
	exists := func(number int16) bool {
		return slices.ContainsFunc(now.Columns, func(c row.Column) bool { return c.Number == number })
	}
	found := false
	for i, c := range rel.columns {
		// The name of a dropped column may belong to another column now.
		if numbers[i] == e.Number || slices.Contains(e.Names, c.name) && (exists(e.Number) || !exists(numbers[i])) {
			h[i], found = true, true
		}
	}
	if found {
		return
	}
	// e has an unknown name or another column's name, or did not exist yet. Columns are sent ordered by number.
	for i, number := range numbers[:min(len(numbers), int(e.Number))] {
		if number > e.Number {
			h[i] = h[i] || !found && exists(e.Number) // if it still exists, it is sent before this column
			return
		}
		if number == 0 || exists(e.Number) && !exists(number) {
			h[i], found = true, true
		}
	}
}

// relation returns rel without the hidden columns. If one is in the replica identity, the rest is not marked as a key.
func (h hiddenColumns) relation(rel relation) relation {
	if h == nil {
		return rel
	}
	sent, broken := rel.columns, false
	rel.columns = nil
	for i, c := range sent {
		if broken = broken || h[i] && c.isKey; !h[i] {
			rel.columns = append(rel.columns, c)
		}
	}
	for i := range rel.columns {
		rel.columns[i].isKey = rel.columns[i].isKey && !broken
	}
	return rel
}

// row returns a copy of a row without the hidden values. The row has as many columns as h. values is scratch space.
func (h hiddenColumns) row(r row.Row, values *[]row.Value) row.Row {
	if r == nil {
		return nil
	}
	*values = r.Values((*values)[:0])
	kept, size := (*values)[:0], len(r)
	for i, v := range *values {
		if h[i] {
			size -= len(v.Text)
		} else {
			kept = append(kept, v)
		}
	}
	rest := row.AppendHeader(make([]byte, 0, size), len(kept))
	for _, v := range kept {
		rest = row.AppendValue(rest, v)
	}
	return rest
}
