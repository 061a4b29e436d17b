package query

import (
	"errors"
	"fmt"
	"testing"
)

func TestTildeIsTheOperatorOnlyWithoutAnother(t *testing.T) {
	for expression, want := range map[string]string{
		// 0.5.0 reads these in the same way.
		`data.a~b:1`: `[data.a~b:1]`, `a~b >= 1`: `[a~b>=1]`, `a~=b`: `[a~:b]`, `a~b{c:1}`: `[a~b{c:1}]`, `a:b~c`: `[a:b~c]`, `~a:1`: `[~a:1]`,
		// It refuses these.
		`a~b c:1`: `[a~b c:1]`, `-a ~ b`: `[-a~b]`, `a~b~c`: `[a~b~c]`, `a~*b_%*`: `[a~"*b_%*"]`, `a~"b: c"`: `[a~"b: c"]`, `a~o'`: `[a~"o'"]`,
		`"a~b"~c`: `["a~b"~c]`, `(a~b|c~d)`: `[(a~b | c~d)]`, `l{a~b}`: `[l{a~b}]`, `a~""`: `[a~""]`,
	} {
		filters, err := ParseFilters(expression)
		if got := fmt.Sprint(filters); err != nil || got != want {
			t.Errorf("%s is read as %s, %v; want %s", expression, got, err, want)
		}
	}
	for _, expression := range []string{`a~`, `~a`, `a~b,c`, `a~ b:1`} {
		if filters, err := ParseFilters(expression); err == nil {
			t.Errorf("%s is read as %s", expression, filters)
		}
	}
	if filters, _ := ParseFilters(`a~b:1`); filters[0].Field != "a~b" || filters[0].Op != In {
		t.Errorf("a~b:1 is read as %#v", filters)
	}
}

func TestValuesThatAnIndexWouldChangeAreRefused(t *testing.T) {
	c := CatalogOf([]FieldType{{Path: "name", Type: "keyword"}, {Path: "data", Type: "flattened"}})
	c.AllowContains([]string{"name"})
	for expression, refused := range map[string]bool{
		"name~a\x00b": true, "data.n>1e5000": true, "data.n<=-1.5E-5000": true, "name~ab": false, "data.n>1e300": false, "data.n:1e5000": false,
	} {
		filters, err := ParseFilters(expression)
		if err == nil {
			_, err = c.Plan(Query{Filters: filters})
		}
		if errors.Is(err, ErrBadQuery) != refused {
			t.Errorf("%q: %v", expression, err)
		}
	}
}
