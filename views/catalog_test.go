package views

import (
	"slices"
	"testing"

	"github.com/lanternist/lanternist/test/catalogtest"
)

var (
	table, testTypes = catalogtest.Table, catalogtest.Types

	customers  = catalogtest.Customers
	orders     = catalogtest.Orders
	orderItems = catalogtest.OrderItems
	products   = catalogtest.Products
	categories = catalogtest.Categories
	shop       = catalogtest.Shop
	catalog    = append(slices.Clone(shop), profiles, copies, marks)
)

// Profiles that several regions write: each has a copy of its own, and marks of its own.
var (
	profiles = table(8, 108, "profiles", "*id int", "name text")
	copies   = table(9, 109, "profile_copies", "*id int", "profile_id int", "region text", "email text", "updated_at timestamptz", "rank int",
		"visits int", "undone bigint", "tags texts", "untagged texts", "labels jsonb", "unlabeled jsonb", "score float", "credit money")
	marks = table(10, 110, "profile_marks", "*id int", "profile_id int", "mark text", "adding text", "added_at timestamptz", "removed_at timestamptz", "removed bool")
)

// compileViews compiles the views of one file.
func compileViews(t testing.TB, text string) []*View {
	t.Helper()
	defs, err := Parse("views/test.yaml", []byte(text))
	if err != nil {
		t.Fatalf("parse:\n%v", err)
	}
	list, err := Compile(defs, catalog)
	if err != nil {
		t.Fatalf("compile:\n%v", err)
	}
	return list
}

// compileView compiles a file with one view.
func compileView(t testing.TB, text string) *View {
	t.Helper()
	list := compileViews(t, text)
	if len(list) != 1 {
		t.Fatalf("%d views, want 1", len(list))
	}
	return list[0]
}

const orderSummary = `
view: order_summary
from: public.orders
fields:
  id:
  status: {as: keyword}
  total:
  placed_at: {column: created_at}
  customer: {one: public.customers, on: {id: customer_id}, fields: {name: , country: {as: keyword}}}
  items:
    many: public.order_items
    on: {order_id: id}
    order_by: line_no
    fields:
      line: {column: line_no}
      qty:
      price:
      product: {one: public.products, on: {id: product_id}, fields: {sku: , name: }}
  products: {many: public.products, through: public.order_items, on: {order_id: id}, to: {id: product_id}, value: sku, order_by: sku}
  payment: {one: public.payments, on: {order_id: id}, order_by: -paid_at nulls last, fields: {amount: }}
  item_count: {count: items}
  value: {sum: items.price}
  cheapest: {min: items.price}
  big: {cel: "doc.total > 1000.0"}
where: "doc.status != 'draft'"
search: {settings: {number_of_shards: 1}}
cache: {ttl: 24h, lookups: [customer_id, [status, customer.country]]}
`
