package envelopes_test

import (
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// TestRulesOfTheShop: the data of the shop's events is what their contracts promise, in every version.
func TestRulesOfTheShop(t *testing.T) {
	orders := table(1, "public", "orders", column("id", row.Int), column("customer_id", row.Int), column("ship_to", row.UUID), column("status", row.String),
		column("total", row.Numeric), column("note", row.String), column("country", row.String))
	items := table(2, "public", "order_items", column("order_id", row.Int), column("line_no", row.Int), column("product_id", row.Int), column("qty", row.Int),
		column("price", row.Numeric))
	items.Key = []int{0, 1}
	payments := table(3, "public", "payments", column("id", row.Int), column("order_id", row.Int), column("method", row.String), column("amount", row.Numeric),
		column("settled", row.Bool))
	registry, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		t.Fatal(err)
	}
	rules, err := envelopes.ParseRules("events/rules.yaml", shop.Rules())
	if err != nil {
		t.Fatal(err)
	}
	if err := envelopes.CheckRules(rules, tables{orders, items, payments}, nil); err != nil {
		t.Fatal(err)
	}
	order := func(status, total string) []any { return []any{42, 7, nil, status, total, nil, "NO"} }
	got := said(t, envelopes.Config{Rules: rules, Contracts: registry}, tables{orders, items, payments},
		transaction(1, insert(orders, order("draft", "0")...), insert(items, 42, 1, 5, 2, "10.00"), update(orders, order("draft", "0"), order("placed", "20.00"))),
		transaction(2, insert(payments, 9, 42, "card", "20.00", "f"), update(payments, []any{9, 42, "card", "20.00", "f"}, []any{9, 42, "card", "20.00", "t"})),
		transaction(3, update(orders, order("placed", "20.00"), order("shipped", "20.00")), update(orders, order("shipped", "20.00"), order("cancelled", "20.00"))),
	)
	var derived []event.Envelope
	for _, e := range got {
		if e.Place.Index == 0 {
			continue
		}
		e.ID = "id"
		derived = append(derived, e)
		typ, err := registry.Type(e.Type)
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range typ.Versions {
			data, err := typ.Cast(e.Data, e.Version, v.Number)
			if err == nil {
				err = v.Validate(data)
			}
			if err != nil {
				t.Errorf("%s as %v: %v", e.Data, v, err)
			}
		}
	}
	compare(t, derived,
		`id order.placed v3 order-42 {"order_id":42,"customer":{"id":7},"total":{"amount":20.00,"currency":"EUR"},"country":"NO","note":null,`+
			`"lines":[{"product_id":5,"qty":2,"price":10.00}]}  ||`,
		`id payment.received v1 order-42 {"payment_id":9,"order_id":42,"method":"card","amount":20.00}  ||`,
		`id order.shipped v2 order-42 {"order_id":42,"customer_id":7,"ship_to":null}  ||`,
		`id order.cancelled v1 order-42 {"order_id":42,"customer_id":7,"status_before":"shipped"}  ||`,
	)
}
