package query

import (
	"errors"
	"slices"
	"testing"
)

func TestPlanHasTheOriginOfEachField(t *testing.T) {
	c := CatalogOf([]FieldType{{Path: "raw", Type: "none"}, {Path: "note", Type: "text"}, {Path: "attrs", Type: "flattened"}})
	for _, restriction := range []*Restriction{nil, {Visible: func(string) bool { return true }}} {
		for path, want := range map[string]int{"note": 1, "note.keyword": 1, "attrs": 2, "attrs.a.b": 2} {
			p, err := c.Plan(Query{Facets: []string{path}, Restriction: restriction})
			if err != nil {
				t.Fatal(err)
			}
			if got := p.Facets[0].Origin; got != want {
				t.Errorf("%s: origin %d, want %d", path, got, want)
			}
		}
	}
}

func TestNotesRevealNoHiddenField(t *testing.T) {
	c := CatalogOf([]FieldType{{Path: "status", Type: "keyword"}, {Path: "margin", Type: "double"}})
	for _, visible := range []bool{true, false} {
		p, err := c.Plan(Query{
			Filters:     []Filter{{Field: "status", Values: []string{"paid", "margin:5"}}},
			Restriction: &Restriction{Visible: func(path string) bool { return visible || path == "status" }},
		})
		if err != nil {
			t.Fatal(err)
		}
		if (len(p.Notes) > 0) != visible {
			t.Errorf("margin is visible: %t; notes %q", visible, p.Notes)
		}
	}
}

func TestTooManyFieldsAreOneProblem(t *testing.T) {
	c := CatalogOf([]FieldType{{Path: "status", Type: "keyword"}})
	for _, q := range []Query{{Facets: slices.Repeat([]string{"x"}, 1600)}, {Sort: slices.Repeat([]Sort{{Field: "x"}}, 800)}} {
		if _, err := c.Plan(q); !errors.Is(err, ErrBadQuery) || len(err.Error()) > 200 {
			t.Errorf("got %.300v", err)
		}
	}
}

func TestPinIsNoneOfTheFilters(t *testing.T) {
	c := CatalogOf([]FieldType{{Path: "status", Type: "keyword"}})
	filters := slices.Repeat([]Filter{{Field: "status", Values: []string{"paid"}}}, FiltersMax)
	for field, refused := range map[string]bool{IDField: false, "status": true} {
		if _, err := c.Plan(Query{Filters: append(filters, Filter{Field: field, Values: []string{"1"}})}); (err != nil) != refused {
			t.Errorf("one more filter on %s: %v", field, err)
		}
	}
}
