package apitest

import (
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// OrdersSchema is the table of the view orders.
var OrdersSchema = &row.Schema{
	OID: 16400, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd',
	Columns: []row.Column{
		{Name: "id", Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}, NotNull: true},
		{Name: "customer_id", Type: row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}},
		{Name: "status", Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}},
	},
}

// OrdersYAML defines a view with a cache and a search sink.
const OrdersYAML = `
view: orders
from: public.orders
fields: {id: , customer_id: , status: }
search: {}
cache: {lookups: [customer_id, [status, customer_id]]}
`

// SearchedYAML defines a view with only a search sink.
const SearchedYAML = `
view: searched
from: public.orders
fields: {id: , status: }
search: {}
`

// Compile is CompileView for a valid definition.
func Compile(t *testing.T, yaml string) *views.View {
	t.Helper()
	compiled, err := CompileView(yaml)
	must(t, err)
	return compiled
}

// CompileView returns the first view of a file, for the table OrdersSchema.
func CompileView(yaml string) (*views.View, error) {
	defs, err := views.Parse("test.yaml", []byte(yaml))
	if err != nil {
		return nil, err
	}
	compiled, err := views.Compile(defs, []*row.Schema{OrdersSchema})
	if err != nil {
		return nil, err
	}
	return compiled[0], nil
}
