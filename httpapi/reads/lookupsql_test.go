package reads

import (
	"net/url"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func TestLookupRefusesALiteralThatIsNotRead(t *testing.T) {
	schema := &row.Schema{OID: 16500, Namespace: "public", Name: "slots", Key: []int{0}, Columns: []row.Column{
		{Name: "id", Type: row.Type{Mod: -1, Name: "integer", Class: row.Int}},
		{Name: "span", Type: row.Type{Mod: -1, Name: "int4range", Class: row.Range}},
	}}
	defs, err := views.Parse("slots.yaml", []byte("view: slots\nfrom: slots\nfields: [span]\nsearch: {}\ncache: {lookups: [span]}"))
	must(t, err)
	compiled, err := views.Compile(defs, []*row.Schema{schema})
	must(t, err)
	v := compiled[0]
	lookUp := func(value string) ([]string, error) {
		_, parts, err := lookupOf(v, v.Cache().Lookups, url.Values{"span": {value}}, nil)
		return parts, err
	}
	if parts, err := lookUp("[1,4]"); err != nil || parts[0] != "[1,5)" {
		t.Errorf("[1,4] is looked up as %q, %v", parts, err)
	}
	if _, err := lookUp("[0x1,4]"); err == nil {
		t.Error("[0x1,4] is accepted")
	}
}

func TestFilterRoundsTheLiteralOfAReal(t *testing.T) {
	schema := &row.Schema{OID: 16500, Namespace: "public", Name: "parts", Key: []int{0}, Columns: []row.Column{
		{Name: "id", Type: row.Type{Mod: -1, Name: "integer", Class: row.Int}},
		{Name: "weight", Type: row.Type{Mod: -1, Name: "real", Class: row.Float}},
	}}
	want := []string{"0.1", "1e-50", "1e40", "0.10000000149"}
	defs, err := views.Parse("parts.yaml", []byte("view: parts\nfrom: parts\nfields: [weight]\nsearch: {}"))
	must(t, err)
	compiled, err := views.Compile(defs, []*row.Schema{schema})
	must(t, err)
	filters := []query.Filter{{Field: "weight", Op: query.In, Values: []string{"0.10000000149", "1e-50", "1e40"}}}
	if must(t, addStoredForms(compiled[0], filters)); !slices.Equal(filters[0].Values, want) {
		t.Errorf("the filter asks for %q, want %q", filters[0].Values, want)
	}
}
