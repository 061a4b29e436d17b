package envelopes_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
)

var (
	orders = table(1, "public", "orders", column("id", row.Int), column("customer_id", row.Int), column("status", row.String), column("total", row.Numeric))
	items  = table(2, "public", "order_items", column("order_id", row.Int), column("line_no", row.Int), column("sku", row.String), column("qty", row.Int))
	store  = tables{orders, items}
)

func init() { items.Key = []int{0, 1} }

func rules(t testing.TB, text string) []*envelopes.Rule {
	t.Helper()
	parsed, err := envelopes.ParseRules("events/shop.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if err := envelopes.CheckRules(parsed, store, nil); err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestRule(t *testing.T) {
	cfg := envelopes.Config{Rules: rules(t, `
event: order.shipped
on: public.orders
when: before.status != 'shipped' && after.status == 'shipped'
subject: "'order-' + string(after.id)"
data: {order_id: after.id, total: after.total, about: {customer: after.customer_id, changed: changed, large: after.total > 10}}
---
- event: order.recorded
  on: {public.orders: [insert, delete]}
  data: "before == null ? {'now': after} : {'was': before}"
- event: order.repriced
  version: 2
  on: {public.orders: update}
  when: "'total' in changed"
  data: {from: before.total, to: after.total}
`)}
	got := said(t, cfg, store, transaction(1,
		message("lanternist.context", `{"correlation_id":"req-1","user_id":3}`),
		insert(orders, 1, 7, "draft", "10.00"),
		update(orders, []any{1, 7, "draft", "10.00"}, []any{1, 7, "shipped", "10.50"}),
		insert(orders, 2, nil, "shipped", "9.99"),
		deletion(orders, 2, nil, "shipped", "9.99"),
	))
	const id = "6604d4e417a9bac0-00000000000003e8-"
	var derived []event.Envelope
	var places []string
	for _, e := range got {
		places = append(places, e.Type+" "+e.Place.String()[len("131072")-1:])
		if e.Place.Index > 0 {
			derived = append(derived, e)
		}
		if strings.Contains(string(e.Metadata), "problems") {
			t.Errorf("%s", e.Metadata)
		}
	}
	compare(t, derived,
		id+`1-order.recorded order.recorded v1 public.orders/1 {"now":{"id":1,"customer_id":7,"status":"draft","total":10.00}} {"user_id":3} req-1||`,
		id+`2-order.shipped order.shipped v1 order-1 {"order_id":1,"total":10.50,"about":{"customer":7,"changed":["status","total"],"large":true}} {"user_id":3} req-1||`,
		id+`2-order.repriced order.repriced v2 public.orders/1 {"from":10.00,"to":10.50} {"user_id":3} req-1||`,
		id+`3-order.shipped order.shipped v1 order-2 {"order_id":2,"total":9.99,"about":{"customer":null,"changed":[],"large":false}} {"user_id":3} req-1||`,
		id+`3-order.recorded order.recorded v1 public.orders/2 {"now":{"id":2,"customer_id":null,"status":"shipped","total":9.99}} {"user_id":3} req-1||`,
		id+`4-order.recorded order.recorded v1 public.orders/2 {"was":{"id":2,"customer_id":null,"status":"shipped","total":9.99}} {"user_id":3} req-1||`,
	)
	for i := 1; i < len(got); i++ {
		if got[i-1].Place.Compare(got[i].Place) >= 0 {
			t.Errorf("out of order: %v", places)
		}
	}
}

const placed = `
event: order.placed
on: {public.orders: insert}
data: {order_id: after.id}
with:
  lines: {rows: public.order_items, on: {order_id: id}, data: {sku: row.sku, qty: row.qty}}
`

func TestRuleWithRowsOfItsTransaction(t *testing.T) {
	changes := []event.Event{
		insert(items, 1, 1, "A", 1), insert(items, 2, 1, "B", 1), insert(orders, 1, 7, "draft", "1"), insert(items, 1, 2, "C", 1),
		insert(orders, 2, 7, "draft", "1"), insert(orders, 3, 7, "draft", "1"),
		update(items, []any{1, 1, "A", 1}, []any{1, 1, "A", 5}), insert(items, 1, 3, "D", 1), deletion(items, 1, 3, "D", 1),
		update(items, []any{2, 1, "B", 1}, []any{1, 4, "B", 2}),
	}
	whole := transaction(2, changes...)
	parts := []journal.Part{transaction(1, insert(items, 1, 9, "OLD", 1)), transaction(2, changes[:3]...), transaction(2, changes[3:6]...), transaction(2, changes[6:]...)}
	for i, first := range []int{0, 3, 6} {
		parts[1+i].First = uint32(first)
		for k := range parts[1+i].Events {
			parts[1+i].Events[k].Ordinal = uint32(first + k)
		}
	}
	parts[1].Complete, parts[1].EndLSN, parts[2].Complete, parts[2].EndLSN = false, 0, false, 0
	for name, parts := range map[string][]journal.Part{"in one batch": {parts[0], whole}, "in several": parts} {
		t.Run(name, func(t *testing.T) {
			var derived []string
			for _, e := range said(t, envelopes.Config{Rules: rules(t, placed)}, store, parts...) {
				if e.Place.Index > 0 {
					derived = append(derived, string(e.Data))
				}
			}
			want := []string{
				`{"order_id":1,"lines":[{"sku":"A","qty":5},{"sku":"C","qty":1},{"sku":"B","qty":2}]}`, `{"order_id":2,"lines":[]}`, `{"order_id":3,"lines":[]}`,
			}
			if strings.Join(derived, "\n") != strings.Join(want, "\n") {
				t.Errorf("made\n%s\nwant\n%s", strings.Join(derived, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

func TestRuleThatFailsIsTold(t *testing.T) {
	older := table(3, "public", "orders", column("id", row.Int), column("state", row.String))
	known := append(store[:2:2], older)
	cfg := envelopes.Config{Rules: rules(t, `
- {event: order.shipped, on: public.orders, when: "before.status != 'shipped' && after.status == 'shipped'", data: {order_id: after.id}}
- {event: order.split, on: public.orders, when: after.status == 'split', data: {parts: 10 / (after.customer_id - 7)}}
`)}
	unknown := update(orders, []any{1, nil, nil, nil}, []any{1, 7, "shipped", "1"})
	unknown.BeforeComplete = false
	j := openJournal(t, known)
	if _, err := j.Append(t.Context(), []journal.Part{transaction(1,
		unknown, update(orders, []any{1, 7, "new", "1"}, []any{1, 7, "split", "1"}), insert(older, 1, "new"), insert(orders, 2, 8, "split", "1"),
	)}); err != nil {
		t.Fatal(err)
	}
	translator, err := envelopes.New(cfg, source, j)
	if err != nil {
		t.Fatal(err)
	}
	got := translated(t, translator, j)
	if len(got) != 5 || got[4].Type != "order.split" || string(got[4].Data) != `{"parts":10}` {
		t.Fatalf("%d events", len(got))
	}
	for i, want := range []string{
		"rule order.shipped (events/shop.yaml:2): when: column status is not known",
		"rule order.split (events/shop.yaml:3): data.parts: division by zero",
		"undefined field 'status'",
	} {
		if text := string(got[i].Metadata); !strings.Contains(text, want) || got[i].Place.Index != 0 {
			t.Errorf("event %d says %s, want %s", i, text, want)
		}
	}
	if n := translator.Problems()["rule order.split (events/shop.yaml:3)"]; n != 2 {
		t.Errorf("%d failures are counted: %v", n, translator.Problems())
	}
}

// TestRuleOfAColumnThatCameLater: rows from before have the column's default.
func TestRuleOfAColumnThatCameLater(t *testing.T) {
	older, newer := table(1, "public", "orders", column("id", row.Int)), table(2, "public", "orders", column("id", row.Int), column("channel", row.String))
	web := "web"
	older.Columns[0].Number, older.Width, newer.OID = 1, 1, older.OID
	newer.Columns[0].Number, newer.Columns[1].Number, newer.Columns[1].Missing, newer.Width = 1, 2, &web, 2
	parsed, err := envelopes.ParseRules("r.yaml", []byte(`{event: order.placed, on: public.orders, when: after.channel == 'web', data: {channel: after.channel}}`))
	if err != nil {
		t.Fatal(err)
	}
	now := older
	j := openJournal(t, tables{older, newer})
	translator, err := envelopes.New(envelopes.Config{Rules: parsed, Tables: func() []*row.Schema { return []*row.Schema{now} }}, source, j)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := j.Append(t.Context(), []journal.Part{transaction(1, insert(older, 1), insert(newer, 2, "shop"), insert(newer, 3, "web"))}); err != nil {
		t.Fatal(err)
	}
	if got := translated(t, translator, j); len(got) != 4 || !strings.Contains(string(got[0].Metadata), "undefined field 'channel'") {
		t.Errorf("before the column is known there are %d events, the first with %s", len(got), got[0].Metadata)
	}
	now = newer
	got := translated(t, translator, j)
	if len(got) != 5 || string(got[1].Data) != `{"channel":"web"}` || got[4].Type != "order.placed" {
		t.Errorf("%d events, the second says %s", len(got), got[1].Data)
	}
}

func TestMistakesInRules(t *testing.T) {
	parsed, err := envelopes.ParseRules("events/shop.yaml", []byte(`- event: order.shipped
  on: {public.orders: [updat]}
  whens: "true"
- event: order.paid
  on: orders
  data: [1]
- {on: public.orders}
- event: order.placed
  on: public.orders
  when: after.total
  subject: order
  data: {id: after.idd, status: status}
  with: {lines: {rows: public.order_item, on: {order: ids}}}
- event: order.noted
  on: public.orders
  data: {id: after.id +}
  with: {lines: {rows: public.order_items, on: {order: id}, data: row.skuu}}
`))
	var found, more views.Problems
	if !errors.As(err, &found) {
		t.Fatal(err)
	}
	if !errors.As(envelopes.CheckRules(parsed, store, nil), &more) {
		t.Fatal("the check finds nothing")
	}
	text := found.Error() + "\n" + more.Error()
	for _, want := range []string{
		`events/shop.yaml:2: "updat" is no change (did you mean "update"?)`,
		`events/shop.yaml:3: a rule has no "whens" (did you mean "when"?)`,
		`events/shop.yaml:1: the rule has no "data"`,
		`events/shop.yaml:5: on: "orders" must be schema.table; did you mean "public.orders"?`,
		`events/shop.yaml:6: data: a list is written as one expression`,
		`events/shop.yaml:7: the rule has no "event"`,
		`events/shop.yaml:10: when must be true or false, and is double`,
		`events/shop.yaml:11: subject: CEL, column 1: undeclared reference to 'order'`,
		`events/shop.yaml:12: data.id: CEL, column 6: undefined field 'idd' (did you mean "id"?)`,
		`events/shop.yaml:12: data.status: CEL, column 1: undeclared reference to 'status' (did you mean "after.status"?)`,
		`events/shop.yaml:13: table public.order_item is not captured (did you mean "public.order_items"?)`,
		`events/shop.yaml:13: with.lines.on: public.orders has no column "ids" (did you mean "id"?)`,
		`events/shop.yaml:16: data.id: CEL, column 11: Syntax error`,
		`events/shop.yaml:17: with.lines.on: public.order_items has no column "order"`,
		`events/shop.yaml:17: with.lines.data: CEL, column 4: undefined field 'skuu' (did you mean "sku"?)`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("missing: %s", want)
		}
	}
	if t.Failed() {
		t.Log(text)
	}
	twice := rules(t, `[{event: order.noted, on: public.orders, data: after}, {event: order.noted, on: public.orders, data: after}]`)
	if _, err := envelopes.New(envelopes.Config{Rules: twice}, source, nil); err == nil || !strings.Contains(err.Error(), "give this one a name of its own") {
		t.Error(err)
	}
}
