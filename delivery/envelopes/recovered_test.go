package envelopes_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

func translatorWithRuleAndOutbox(t *testing.T) *envelopes.Translator {
	t.Helper()
	rules, err := envelopes.ParseRules("r.yaml", []byte(`{event: order.placed, on: public.orders, data: after}`))
	if err != nil {
		t.Fatal(err)
	}
	translator, err := envelopes.New(envelopes.Config{Rules: rules, Outboxes: []envelopes.Outbox{{Table: "public.outbox"}}}, source, nil)
	if err != nil {
		t.Fatal(err)
	}
	return translator
}

func TestRecoveredEvents(t *testing.T) {
	translator, orders := translatorWithRuleAndOutbox(t), table(2, "public", "orders", column("id", row.Int))
	written := []any{uuid, "order", "42", "order.paid", "{}", 7}
	types := func(envelopes []event.Envelope, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, e := range envelopes {
			native, errNative := event.ParseEnvelope(e.AppendJSON(nil))
			cloud, errCloud := event.ParseCloudEvent(e.AppendCloudEvent(nil))
			if !native.Recovered || !cloud.Recovered {
				t.Errorf("%s is not marked in both forms: %v, %v", e.Type, errNative, errCloud)
			}
			names = append(names, e.Type)
		}
		return strings.Join(names, " ")
	}
	for _, c := range []struct {
		ev                event.Event
		always, onRequest string
	}{
		{insert(orders, 1), "", "orders.created"},
		{deletion(orders, 1), "", "orders.deleted"},
		{insert(debezium, written...), "order.paid", "order.paid"},
		{deletion(debezium, written...), "", ""},
	} {
		c.ev.Transaction = &event.Transaction{Recovered: true}
		always := types(translator.Append(t.Context(), nil, &c.ev))
		onRequest := types(translator.AppendWithRecovered(t.Context(), nil, &c.ev))
		if always != c.always || onRequest != c.onRequest {
			t.Errorf("%s: %q and %q, want %q and %q", c.ev.Type(), always, onRequest, c.always, c.onRequest)
		}
		all := func(string) bool { return true }
		if translator.Candidates(all, false)(&c.ev) != (always != "") || !translator.Candidates(all, true)(&c.ev) {
			t.Errorf("%s: the candidates differ from the envelopes", c.ev.Type())
		}
	}
}

func TestGapOfTableGoesToItsReaders(t *testing.T) {
	translator := translatorWithRuleAndOutbox(t)
	for _, c := range []struct {
		table, reads string
		want         bool
	}{
		{"", "items.created", true},
		{"public.orders", "items.created", false},
		{"public.orders", "orders.deleted", true},
		{"public.orders", "order.placed", true},
		{"sales.orders", "orders.deleted", false},
		{"sales.orders", "sales.orders.deleted", true},
		{"public.outbox", "order.paid", true},
		{envelopes.EventStoreTable, "order.paid", true},
	} {
		gap, err := event.NewGap(event.GapInfo{Table: c.table})
		if err != nil {
			t.Fatal(err)
		}
		gap.Transaction = &event.Transaction{}
		wants, e := func(name string) bool { return name == c.reads }, gap.Envelope(source)
		if sent, read := translator.Candidates(wants, false)(&gap), translator.Gives(&e, wants); sent != c.want || read != c.want {
			t.Errorf("gap of %q for a reader of %s: sent %t, read %t", c.table, c.reads, sent, read)
		}
	}
}
