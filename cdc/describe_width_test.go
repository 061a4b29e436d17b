package cdc

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

// At a start, the catalog's definition is known before the stream sends rows from between two migrations.
func TestDeduceWithANewerKnownDefinition(t *testing.T) {
	now := &row.Schema{Width: 3, Columns: []row.Column{{Name: "id", Number: 1}, {Name: "a", Number: 2}, {Name: "b", Number: 3}}}
	sent := &row.Schema{Columns: []row.Column{{Name: "id"}, {Name: "a"}}}
	deduce(sent, []*row.Schema{now, now})
	if _, presence := sent.Place(&now.Columns[2]); presence != row.NotYet {
		t.Errorf("the later column has the presence %v, want %v", presence, row.NotYet)
	}
}

func TestDeduceWithAnUnseenColumn(t *testing.T) {
	first := &row.Schema{Width: 3, Columns: []row.Column{{Name: "replaced", Number: 1}, {Name: "old", Number: 2}, {Name: "again", Number: 3}}}
	now := &row.Schema{Width: 5, Columns: []row.Column{{Name: "renamed", Number: 2}, {Name: "again", Number: 4}, {Name: "replaced", Number: 5}}}
	sent := &row.Schema{Columns: []row.Column{{Name: "replaced"}, {Name: "renamed"}, {Name: "again"}, {Name: "unseen"}}}
	deduce(sent, []*row.Schema{now, first})
	for i, want := range []int16{1, 2, 4, 0} {
		if c := sent.Columns[i]; c.Likely != want || c.Number != 0 {
			t.Errorf("%s has the number %d and the likely number %d, want 0 and %d", c.Name, c.Number, c.Likely, want)
		}
	}
	if at, _ := sent.Locate(&first.Columns[1]); at != 1 {
		t.Errorf("the column is found at %d under its old name, want 1", at)
	}
	if _, presence := first.Locate(&sent.Columns[2]); presence != row.NotYet {
		t.Errorf("the column that was added again has the presence %v in old rows, want %v", presence, row.NotYet)
	}
}

func TestGuessByPosition(t *testing.T) {
	table := func(names string) *row.Schema { // - is a dropped column
		s := &row.Schema{}
		for name := range strings.FieldsSeq(names) {
			if s.Width++; name != "-" {
				s.Columns = append(s.Columns, row.Column{Name: name, Number: s.Width, Type: row.Type{OID: 23}})
			}
		}
		return s
	}
	for _, c := range []struct {
		was, sent, now string
		want           []int16
	}{
		{"id a z", "id x z", "id c z", []int16{1, 2, 3}},
		{"id - a", "id x", "id - a", []int16{1, 3}},
		{"id a", "id x", "id c added", []int16{1, 2}},
		{"id a", "id a x", "id a added", []int16{1, 2, 3}},
		{"id a b", "id b x", "id c d", []int16{1, 2, 3}},
		{"id a gone", "id x gone", "id c -", []int16{1, 2, 3}},
		// x may be either of two columns.
		{"id a", "id x", "id - c", []int16{1, 0}},
		{"id a", "id x", "id - -", []int16{1, 0}},
		{"id", "id x", "id - c", []int16{1, 0}},
	} {
		sent, now := &row.Schema{}, table(c.now)
		for name := range strings.FieldsSeq(c.sent) {
			sent.Columns = append(sent.Columns, row.Column{Name: name, Type: row.Type{OID: 23}})
		}
		known := []*row.Schema{now, table(c.was)} // a start has registered the catalog's definition
		deduce(sent, append([]*row.Schema{now}, known...))
		GuessByPosition(sent, now, known)
		if !slices.EqualFunc(sent.Columns, c.want, func(c row.Column, want int16) bool { return c.Likely == want }) {
			t.Errorf("%s, between %s and %s: got %+v, want %v", c.sent, c.was, c.now, sent.Columns, c.want)
		}
	}
}
