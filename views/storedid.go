package views

import (
	"slices"

	"github.com/lanternist/lanternist/internal/expr/sqlvalue"
	"github.com/lanternist/lanternist/row"
)

// StoredID returns the id that a document has whose key equals that of id: 7 for 7.0, a uuid in lower case, a
// character(n) with its padding. It returns id unchanged if the type allows several texts for a value. So it cannot change
// the case of a primary key of citext, because each row has its own.
func (v *View) StoredID(id string) string {
	key, err := v.Key(id)
	if err != nil {
		return id // no document has it
	}
	if stored := v.roots.stored(key); !slices.Equal(stored, key) {
		return v.ID(stored)
	}
	return id
}

// NeedsExactIDs reports whether StoredID can miss the document of an equal key.
func (v *View) NeedsExactIDs() bool {
	tables := v.Roots()
	if v.group != nil {
		tables = []*row.Schema{v.group.schema}
	}
	for _, s := range tables {
		for _, column := range s.Key {
			t := &s.Columns[column].Type
			if t.Class == row.Range || t.Class == row.Other || v.group == nil && !sqlvalue.HasOneText(t) {
				return true
			}
		}
	}
	return false
}

func (t *tableRoots) stored(key []byte) []byte {
	var stored []byte
	for _, column := range t.schema.Key {
		var text []byte
		text, key, _ = row.CutPart(key)
		stored = row.AppendPart(stored, sqlvalue.Stored(&t.schema.Columns[column].Type, string(text)))
	}
	return stored
}

func (g *group) stored(key []byte) []byte {
	var stored []byte
	for i, v := range appendGroupValues(nil, key) {
		if v.IsText() {
			v.Text = []byte(sqlvalue.Stored(&g.schema.Columns[i].Type, string(v.Text)))
		}
		stored, _ = g.keys[i].by.AppendNullable(stored, v) // the value is known
	}
	return stored
}

func (u *union) stored(key []byte) []byte {
	b, own := u.split(key)
	return slices.Concat(b.prefix, b.view.roots.stored(own))
}

// sameIDs reports whether equal keys have the same id in two definitions of a root table, as far as scales decide that.
func sameIDs(a, b *row.Schema) bool {
	return slices.EqualFunc(a.Key, b.Key, func(i, k int) bool {
		x, y := &a.Columns[i].Type, &b.Columns[k].Type
		return x.Class != row.Numeric || scale(x) == scale(y)
	})
}
