package search

import (
	"errors"
	"fmt"
	"testing"
)

func TestCheckReturnsTheNormalizedQuery(t *testing.T) {
	fields := NewFields([]FieldType{{Path: "total", Type: "double"}, {Path: "owner", Type: "long"}}).WithSections(nil, nil)
	q, err := fields.Check(Query{
		Filters: []Filter{{Field: "total", Values: []string{"-0"}}},
		Restriction: &Restriction{
			Conditions: []Filter{{Field: "owner", Values: []string{"7", "ann"}}},
			Visible:    func(string) bool { return true },
		},
	})
	const want = "20 [total:0] [owner:7]"
	if got := fmt.Sprint(q.Size, q.Filters, q.Restriction.Conditions); err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
	if _, err := fields.Check(Query{Facets: []string{"missing"}}); !errors.Is(err, ErrBadQuery) {
		t.Errorf("an unknown field: %v", err)
	}
	if _, err := fields.Check(Query{Filters: []Filter{{Op: Group, Not: true, Alternatives: [][]Filter{q.Filters}}}}); !errors.Is(err, ErrBadQuery) {
		t.Errorf("a group: %v", err)
	}
}
