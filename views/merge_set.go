package views

import (
	"bytes"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// elementSet merges sets to which each writer adds elements, and from which it removes them. Each row names one
// element. It is in the set
//
//   - with at: if it was last added no earlier than it was last removed;
//   - with tag: if an addition of it has a tag that no row records as removed;
//   - else: if a row names it and does not record its removal.
//
// An array or json column names several elements in a row: see several.
type elementSet struct {
	element column
	typ     row.Type       // of an element in the result
	order   sqlvalue.Order // of the result
	removed column
	tag     column
	at      column
	atOrder sqlvalue.Order // of at and removed
}

// column is a slot of the joined rows and its type. A column that was not named has the slot -1.
type column struct {
	slot int
	typ  *row.Type
}

// of returns the column's value in a row; null if no column was named.
func (c column) of(r *instance) row.Value {
	if c.slot < 0 {
		return row.Value{Kind: row.Null}
	}
	return r.values[c.slot]
}

// elements returns the set, sorted.
func (s *elementSet) elements(rows []instance) ([]row.Value, error) {
	in := map[string]bool{}
	switch {
	case s.element.typ.Class == row.Array || s.element.typ.Class == row.JSON:
		if err := s.addWholeSets(in, rows); err != nil {
			return nil, err
		}
	case s.at.slot >= 0:
		s.byTime(in, rows)
	default:
		s.byTag(in, rows)
	}
	list := make([]row.Value, 0, len(in))
	for element := range in {
		list = append(list, row.Value{Kind: row.Text, Text: []byte(element)})
	}
	slices.SortFunc(list, func(a, b row.Value) int {
		if by := s.order.Compare(a.Text, b.Text); by != 0 {
			return by
		}
		return bytes.Compare(a.Text, b.Text)
	})
	return list, nil
}

// byTag adds to the set in each element with an addition that was not removed. A removal without a tag affects only its
// own row.
func (s *elementSet) byTag(in map[string]bool, rows []instance) {
	gone := map[string]bool{}
	for i := range rows {
		if tag := s.tag.of(&rows[i]); tag.Kind == row.Text && s.isRemoved(&rows[i]) {
			gone[string(tag.Text)] = true
		}
	}
	for i := range rows {
		element, tag := s.element.of(&rows[i]), s.tag.of(&rows[i])
		if element.Kind == row.Text && !s.isRemoved(&rows[i]) && (tag.Kind != row.Text || !gone[string(tag.Text)]) {
			in[string(element.Text)] = true
		}
	}
}

// isRemoved reports whether a row records a removal: removed is true, or is a non-null value of another type.
func (s *elementSet) isRemoved(r *instance) bool {
	v := s.removed.of(r)
	return v.Kind == row.Text && (s.removed.typ.Class != row.Bool || string(v.Text) == "t")
}

// byTime adds to the set in each element that was last added no earlier than it was last removed.
func (s *elementSet) byTime(in map[string]bool, rows []instance) {
	removed := s.latest(rows, s.removed)
	for element, added := range s.latest(rows, s.at) {
		if when, is := removed[element]; !is || s.atOrder.Compare(added, when) >= 0 {
			in[element] = true
		}
	}
}

// latest returns the greatest value of a column for each element.
func (s *elementSet) latest(rows []instance, c column) map[string][]byte {
	latest := map[string][]byte{}
	for i := range rows {
		element, when := s.element.of(&rows[i]), c.of(&rows[i])
		if element.Kind != row.Text || when.Kind != row.Text {
			continue
		}
		if most, there := latest[string(element.Text)]; !there || s.atOrder.Compare(when.Text, most) > 0 {
			latest[string(element.Text)] = when.Text
		}
	}
	return latest
}
