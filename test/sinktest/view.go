package sinktest

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// definition is the view of the suite.
const definition = `
view: orders
from: public.orders
fields: {id: , customer_id: , status: {as: keyword}, total: , note: , placed_at: }
search: {}
cache: {lookups: [customer_id]}
`

// View compiles the view of the suite.
func View(t testing.TB) *views.View {
	t.Helper()
	return Compile(t, definition, &row.Schema{
		ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd',
		Columns: []row.Column{
			Column("id", "integer", row.Int), Column("customer_id", "text", row.String), Column("status", "text", row.String),
			Column("total", "numeric", row.Numeric), Column("note", "text", row.String), Column("placed_at", "timestamp with time zone", row.TimestampTZ),
		},
	})
}

// Column describes a column of a table.
func Column(name, typ string, class row.Class) row.Column {
	return row.Column{Name: name, Type: row.Type{Mod: -1, Name: typ, Class: class}}
}

// Compile compiles one view of the given tables.
func Compile(t testing.TB, definition string, tables ...*row.Schema) *views.View {
	t.Helper()
	definitions, err := views.Parse("storetest.yaml", []byte(definition))
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := views.Compile(definitions, tables)
	if err != nil {
		t.Fatal(err)
	}
	return compiled[0]
}

// shop is the view of the search suite.
const shop = `
view: orders
from: public.orders
fields:
  id:
  status: {as: keyword}
  total:
  paid:
  note:
  placed_at:
  customer: {one: public.customers, on: {id: customer_id}, fields: {name: , country: {as: keyword}}}
  items: {many: public.items, on: {order_id: id}, fields: {sku: {as: keyword}, qty: }}
search: {mappings: {items: {type: nested}}}
`

// Shop compiles the view of the search suite, with more sections.
func Shop(t testing.TB, sections ...string) *views.View {
	t.Helper()
	id := Column("id", "integer", row.Int)
	return Compile(t, shop+strings.Join(sections, "\n"),
		&row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd', Columns: []row.Column{
			id, Column("customer_id", "integer", row.Int), Column("status", "text", row.String), Column("total", "numeric", row.Numeric),
			Column("paid", "boolean", row.Bool), Column("note", "text", row.String), Column("placed_at", "timestamp with time zone", row.TimestampTZ),
		}},
		&row.Schema{ID: 2, Version: 1, OID: 103, Namespace: "public", Name: "customers", Key: []int{0}, Identity: 'd', Columns: []row.Column{
			id, Column("name", "text", row.String), Column("country", "text", row.String),
		}},
		&row.Schema{ID: 3, Version: 1, OID: 104, Namespace: "public", Name: "items", Key: []int{0}, Identity: 'd', Columns: []row.Column{
			id, Column("order_id", "integer", row.Int), Column("sku", "text", row.String), Column("qty", "integer", row.Int),
		}},
	)
}
