package views

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/store/mirror"
)

// StoredID returns the id of the document whose key equals that of id: 7 for 7.0, a uuid in lower case, a character(n)
// with its padding. It returns id unchanged if the type allows several texts for a value. Use FindID for a citext
// primary key, whose case can differ from row to row.
func (v *View) StoredID(id string) string {
	key, err := v.Key(id)
	if err != nil {
		return id // no document has this id
	}
	if stored := v.roots.stored(key); !slices.Equal(stored, key) {
		return v.ID(stored)
	}
	return id
}

// HasSpellings reports whether equal keys of a root table can have different texts, which FindID finds.
func (v *View) HasSpellings() bool { return len(v.keyIndexes) > 0 }

// FindID returns the id of the root row whose key equals that of id, or id if the snapshot has no such row.
func (v *View) FindID(s *mirror.Snapshot, id string) (string, error) {
	ix, prefix, sought := v.indexEntry(id)
	if ix == nil {
		return id, nil
	}
	err := s.LookupKeys(*ix, sought, func(found []byte) error {
		id = v.ID(slices.Concat(prefix, found))
		return mirror.ErrStop
	})
	return id, err
}

// CommonID returns the same spelling for all results of StoredID whose keys are equal. No row needs to have it.
func (v *View) CommonID(id string) string {
	if ix, prefix, sought := v.indexEntry(id); ix != nil {
		return v.ID(slices.Concat(prefix, sought))
	}
	return id
}

// indexEntry returns the index that finds every spelling of an id, the prefix of the id's branch, and the id's entry in
// the index. The index is nil if the id is invalid, or has one spelling.
func (v *View) indexEntry(id string) (ix *mirror.Index, prefix, entry []byte) {
	key, err := v.Key(id)
	if err == nil && v.union != nil {
		b, own := v.union.split(key)
		v, prefix, key = b.view, b.prefix, own
	}
	if err != nil || !v.HasSpellings() {
		return nil, nil, nil
	}
	ix = &v.keyIndexes[0] // only a union has several
	for i, value := range appendGroupValues(nil, key) {
		entry, _ = ix.Form(i).AppendPart(entry, value) // an equality has a text for every value
	}
	return ix, prefix, entry
}

// keyIndexesOf returns the indexes that FindID needs.
func keyIndexesOf(v *View) (list []mirror.Index) {
	for _, b := range v.branches {
		list = append(list, b.view.keyIndexes...)
	}
	t, ok := v.roots.(*tableRoots)
	if !ok {
		return list
	}
	ix, needed := primaryIndex(t.schema), false
	for _, column := range t.schema.Key {
		typ := &t.schema.Columns[column].Type
		form := comparisonOf(typ, typ).left
		ix.Forms, needed = append(ix.Forms, form), needed || !form.Plain() && !sqlvalue.HasOneText(typ)
	}
	if !needed {
		return nil
	}
	return []mirror.Index{ix.In(t.schema)}
}

// NeedsExactIDs reports whether StoredID and FindID can miss the document of an equal key.
func (v *View) NeedsExactIDs() bool {
	tables := v.Roots()
	if v.group != nil {
		tables = []*row.Schema{v.group.schema}
	}
	for _, s := range tables {
		for _, column := range s.Key {
			t := &s.Columns[column].Type
			if t.Class == row.Range || t.Class == row.Other || v.group == nil && !comparisonOf(t, t).isExact() {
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

// sameIDs reports whether equal keys have the same id in two definitions of a root table. It checks only the scales.
func sameIDs(a, b *row.Schema) bool {
	return slices.EqualFunc(a.Key, b.Key, func(i, k int) bool {
		x, y := &a.Columns[i].Type, &b.Columns[k].Type
		return x.Class != row.Numeric || scale(x) == scale(y)
	})
}
