package views

import (
	"cmp"
	"slices"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// accessKind is the way in which rows are found in the mirror.
type accessKind uint8

const (
	byKey    accessKind = iota // the columns are the primary key
	byPrefix                   // the columns are the first ones of the primary key
	byIndex                    // through a mirror index
)

// access finds the rows of one object by the values of some of its columns, or by key forms of those columns.
type access struct {
	kind    accessKind
	index   mirror.Index   // the columns sought, and their forms; with Nulls, a null matches null
	source  []int          // slots of the object on the other side, in the order of the columns sought
	forms   []keyform.Form // of source; nil if none changes a text
	several bool           // a form gives several values, so use setKeys instead of appendValues
	// converts is set if either side has a form. The values may then be invalid for the columns sought.
	converts bool
}

// appendValues appends the encoded values to dst. It returns false if one is null, because such a row joins nothing.
func (a *access) appendValues(dst []byte, values []row.Value) ([]byte, bool) {
	return appendForms(dst, values, a.source, a.forms, a.index.Nulls)
}

// setKeys sets k to the encoded values, for an access with several set. It returns false if there are too many.
func (a *access) setKeys(k *keyform.Keys, values []row.Value) bool {
	return setKeys(k, values, a.source, a.forms)
}

// hasSeveral reports whether one side of the join from the object's parent gives several values.
func (o *object) hasSeveral() bool { return o.down.several || o.up.several }

// appendSought appends the values of some slots in the encoding of the mirror's keys. It returns false if one is null
// or unknown.
func appendSought(dst []byte, values []row.Value, slots []int) ([]byte, bool) {
	from := len(dst)
	for _, i := range slots {
		if values[i].Kind != row.Text {
			return dst[:from], false
		}
		dst = row.AppendPart(dst, values[i].Text)
	}
	return dst, true
}

// appendForms is like appendSought, but applies a form with one value to each slot, unless forms is nil. If nulls is
// set, it encodes nulls, too.
func appendForms(dst []byte, values []row.Value, slots []int, forms []keyform.Form, nulls bool) ([]byte, bool) {
	if forms == nil && !nulls {
		return appendSought(dst, values, slots)
	}
	from := len(dst)
	for n, i := range slots {
		var f keyform.Form
		if forms != nil {
			f = forms[n]
		}
		var ok bool
		if nulls {
			dst, ok = f.AppendNullable(dst, values[i])
		} else {
			dst, ok = f.AppendPart(dst, values[i])
		}
		if !ok {
			return dst[:from], false
		}
	}
	return dst, true
}

// setKeys applies forms to some slots, and sets k to the encoded results. It returns false if there are too many.
func setKeys(k *keyform.Keys, values []row.Value, slots []int, forms []keyform.Form) bool {
	picked := make([]row.Value, 0, 4)
	for _, i := range slots {
		picked = append(picked, values[i])
	}
	return k.Set(forms, picked)
}

// newAccess returns the access to the rows of o whose terms equal those of a row of another object. Terms that are a
// prefix of the primary key get its order. Others get table order, so that views share indexes.
func newAccess(o *object, sought []term, from *object, source []term) access {
	a := access{kind: kindOf(o.schema, sought), index: mirror.Index{OID: o.schema.OID}}
	rank := func(i int) int {
		if a.kind == byIndex {
			return sought[i].column
		}
		return slices.Index(o.schema.Key, sought[i].column)
	}
	order := make([]int, len(sought))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, k int) int {
		return cmp.Or(rank(i)-rank(k), sought[i].key().Compare(sought[k].key()))
	})
	for _, i := range order {
		a.index.Columns = append(a.index.Columns, o.schema.Columns[sought[i].column].Name)
		a.index.Forms = append(a.index.Forms, sought[i].key().Untyped())
		a.source = append(a.source, from.slot(source[i].column))
		a.forms = append(a.forms, source[i].key().Untyped())
		a.several = a.several || source[i].form.Several()
		a.converts = a.converts || sought[i].key() != (keyform.Form{}) || source[i].key() != (keyform.Form{})
	}
	a.index.Forms, a.forms = unlessPlain(a.index.Forms), unlessPlain(a.forms)
	a.index = a.index.In(o.schema)
	return a
}

// kindOf returns the way in which rows of a table are found by some terms.
func kindOf(s *row.Schema, sought []term) accessKind {
	if len(sought) > len(s.Key) {
		return byIndex
	}
	for _, column := range s.Key[:len(sought)] {
		if !slices.ContainsFunc(sought, func(t term) bool { return t.column == column && t.key().Plain() }) {
			return byIndex
		}
	}
	if len(sought) < len(s.Key) {
		return byPrefix
	}
	return byKey
}

// unlessPlain returns forms, or nil if none of them changes a text.
func unlessPlain(forms []keyform.Form) []keyform.Form {
	if slices.ContainsFunc(forms, func(f keyform.Form) bool { return !f.Plain() }) {
		return forms
	}
	return nil
}

// accesses returns the ways in which the view reads rows for the object.
func (o *object) accesses() []*access {
	if o.tree != nil {
		return []*access{&o.down, &o.up, &o.tree.children}
	}
	return []*access{&o.down, &o.up}
}

// includeSlots adds the columns of the object's slots to its index's Include. Call it after the last slot is added.
func (o *object) includeSlots() {
	if o.down.index.Include != nil { // the compiler of a branch has already set them
		return
	}
	for i := range o.slots {
		o.down.index.Include = append(o.down.index.Include, o.slots[i].column)
	}
}

// indexesOf adds the mirror indexes that the objects' accesses use to a list, each once, and sorts it.
func indexesOf(objects []*object, list []mirror.Index) []mirror.Index {
	for _, o := range objects {
		for _, a := range o.accesses() {
			if o.parent == nil || a.kind != byIndex {
				continue
			}
			if at := slices.IndexFunc(list, a.index.Equal); at >= 0 {
				list[at] = list[at].Including(a.index.Include...)
			} else {
				list = append(list, a.index)
			}
		}
	}
	slices.SortFunc(list, mirror.Index.Compare)
	return list
}
