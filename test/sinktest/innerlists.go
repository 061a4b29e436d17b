package sinktest

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// innerLists checks the elements that OnlyMatching keeps if the filter names a nested list inside its own.
func innerLists(t *testing.T, open func(t *testing.T, view *views.View) Engine) {
	e := open(t, Compile(t, `
view: orders
from: public.parts
fields:
  boxes:
    many: public.parts
    on: {id: id}
    as: nested
    fields: {id: , items: {many: public.parts, on: {id: id}, as: nested, fields: {id: , sku: {as: keyword}}}}
search: {}`, &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "parts", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		Column("id", "integer", row.Int), Column("sku", "text", row.String),
	}}))
	fill(t, e.Store, "h", []views.Document{{ID: "1", Body: []byte(`{"boxes":[{"id":1,"items":[]},` +
		`{"id":2,"items":[{"id":1,"sku":"B"},{"id":2,"sku":"B"},{"id":3,"sku":"A"}]},{"id":3,"items":[{"id":1,"sku":"A"}]},{"id":4,"items":[{"id":4,"sku":"B"}]}]}`)}})
	for filter, want := range map[string]string{
		"boxes.id>2":                   "[{3} {4}]",
		"boxes.items.sku:A":            "[{2} {3}]",
		"boxes.items{sku:A id:1}":      "[{3}]",
		"boxes.id>2 boxes.items.sku:B": "[{4}]",
		"-boxes.items.sku:C":           "[{1} {2} {3} {4}]",
	} {
		found, result := e.search(t, filter, query.Query{OnlyMatching: "boxes"})
		if found != "1" {
			t.Fatalf("%s finds %q", filter, found)
		}
		var document struct{ Boxes []struct{ ID int } }
		must(t, json.Unmarshal(result.Hits[0].Source, &document))
		if got := fmt.Sprint(document.Boxes); got != want {
			t.Errorf("%s keeps %s, want %s", filter, got, want)
		}
	}
}
