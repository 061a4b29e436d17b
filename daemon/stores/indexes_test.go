package stores

import (
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// A table that is removed while another view is being added does not hide that the view's index is missing.
func TestIndexesWhileATableIsRemoved(t *testing.T) {
	defs, err := views.Parse("order.yaml", []byte("view: order\nfrom: orders\nfields: {id: , parts: {many: orders, on: {parent: id}, order_by: id, fields: {id: }}}\ncache:\n"))
	if err != nil {
		t.Fatal(err)
	}
	text := row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	table := &row.Schema{
		OID: 1, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd', Width: 2,
		Columns: []row.Column{{Name: "id", Number: 1, Type: text}, {Name: "parent", Number: 2, Type: text}},
	}
	compiled, err := views.Compile(defs, []*row.Schema{table})
	if err != nil {
		t.Fatal(err)
	}
	var x Indexes
	x.Add(compiled...)
	x.Keep([]*row.Schema{table})
	if len(x.wanted) == 0 || !x.missing {
		t.Errorf("%d indexes are wanted, missing: %t", len(x.wanted), x.missing)
	}
}
