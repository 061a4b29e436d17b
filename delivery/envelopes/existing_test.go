package envelopes_test

import (
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

func TestAnExistingRowFiresNoRule(t *testing.T) {
	orders := table(1, "public", "orders", column("id", row.Int))
	rules, err := envelopes.ParseRules("r.yaml", []byte(`{event: order.placed, on: public.orders, data: after}`))
	if err != nil {
		t.Fatal(err)
	}
	translator, err := envelopes.New(envelopes.Config{Rules: rules}, source, openJournal(t, tables{orders}))
	if err != nil {
		t.Fatal(err)
	}
	for op, want := range map[event.Op]int{event.Insert: 2, event.Existing: 1} {
		ev := event.Event{Op: op, Schema: orders, After: values(1), Transaction: &event.Transaction{}}
		envelopes, err := translator.Append(t.Context(), nil, &ev)
		if err != nil || len(envelopes) != want || envelopes[0].Type != "orders."+map[event.Op]string{event.Insert: "created", event.Existing: "existing"}[op] {
			t.Errorf("%s: %d envelopes, want %d: %+v, %v", op, len(envelopes), want, envelopes, err)
		}
	}
}
