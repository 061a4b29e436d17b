package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestOrigins(t *testing.T) {
	v := compileView(t, orderSummary)
	w := openShop(t, v)
	s := w.snapshot()
	defer s.Close()
	origins := func(id string, limit int) (lines []string) {
		doc, found, err := v.Composer().Origins(s, row.KeyOf(id), limit)
		if err != nil || string(doc.Body) != w.compose(v, id) {
			t.Fatalf("document %s: %s, %v", id, doc.Body, err)
		}
		for _, o := range found {
			lines = append(lines, fmt.Sprint(o.Table.Name, " ", o.Key, o.Fields))
		}
		return lines
	}
	all := origins("10", 100)
	for _, want := range []string{
		"orders [10] [id status total placed_at big]",
		"customers [1] [customer.name customer.country]",
		"order_items [10 9] [item_count value cheapest items[1].line items[1].qty items[1].price]",
		"products [7] [items[0].product.sku items[0].product.name]",
		"order_items [10 2] []", // as a link
		"products [8] [products[1]]",
		"payments [00000000-0000-0000-0000-000000000002] [payment.amount]",
		"payments [00000000-0000-0000-0000-000000000001] []", // read, but not the first
	} {
		if !slices.Contains(all, want) {
			t.Errorf("%s is not among %q", want, all)
		}
	}
	for id, want := range map[string][]string{"10": all[:3], "11": {"orders [11] []"}, "99": nil} {
		if got := origins(id, 3); !slices.Equal(got, want) {
			t.Errorf("document %s: %q, want %q", id, got, want)
		}
	}
}

func TestPreviewWithoutIndexes(t *testing.T) {
	v := compileView(t, orderSummary)
	deployed, s := openShop(t, v), openShop(t).snapshot()
	defer s.Close()
	ctx, cancel := context.WithCancel(t.Context())
	p := v.Preview(ctx, s, 3, DefaultMaxDocument)
	for _, id := range []string{"10", "11", "12", "99"} {
		if doc, err := p.Compose(row.KeyOf(id)); err != nil || string(doc.Body) != deployed.compose(v, id) || len(p.Partial()) > 0 {
			t.Errorf("document %s: %s, %v, partial %v", id, doc.Body, err, p.Partial())
		}
	}
	p = v.Preview(ctx, s, 2, DefaultMaxDocument)
	if _, err := p.Compose(row.KeyOf("10")); err != nil || !slices.Equal(p.Partial(), []string{"public.payments"}) {
		t.Errorf("with two of three payments: %v, partial %v", err, p.Partial())
	}
	cancel()
	if _, err := p.Compose(row.KeyOf("10")); !errors.Is(err, context.Canceled) {
		t.Errorf("after the end of its context: %v", err)
	}
}

func TestFieldsOf(t *testing.T) {
	v := compileView(t, `
view: orders
from: public.orders
fields:
  status:
  buyer: {one: public.customers, on: {id: customer_id}, fields: {called: {column: name}, country: }}
  who: {one: public.customers, on: {id: customer_id}, value: name}
  greeting: {cel: "'Dear ' + doc.who"}
  paid: {cel: "doc.status == 'paid'"}
search: {}`)
	got := v.FieldsOf(func(s *row.Schema) []string { return map[string][]string{"customers": {"name"}}[s.Name] })
	if want := []string{"who", "greeting", "buyer.called"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
