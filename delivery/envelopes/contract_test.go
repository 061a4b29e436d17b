package envelopes_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// TestBrokenContractIsTold: an event that breaks its contract is returned all the same, and its metadata has the
// problem. That is so for events of rules and of outboxes.
func TestBrokenContractIsTold(t *testing.T) {
	types, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		t.Fatal(err)
	}
	orders := table(1, "public", "orders", column("id", row.Int), column("total", row.String))
	outbox := table(2, "lanternist", "outbox", column("id", row.UUID), column("aggregateid", row.String), column("type", row.String), column("payload", row.JSON))
	cfg := envelopes.Config{Contracts: types, Rules: rules(t, `
event: order.placed
on: public.orders
data: {order_id: after.id, customer_id: 1, total: after.total}
`)}
	got := said(t, cfg, tables{orders, outbox}, transaction(1,
		insert(orders, 1, "12.50"), insert(orders, 2, "much"),
		insert(outbox, "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11", "7", "order.placed", `{"order_id": 7}`),
		insert(outbox, "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c12", "7", "nobody.promised", `{"order_id": 7}`),
		message(envelopes.MessagePrefix, `{"type": "order.placed", "version": 9}`),
	))
	want := []string{"", "at '/total'", "", "at '/total'", "missing properties 'customer_id', 'total'", "", "version 9 of order.placed is not declared"}
	if len(got) != len(want) {
		t.Fatalf("%d events, want %d", len(got), len(want))
	}
	for i, e := range got {
		if text := string(e.Metadata); want[i] == "" && text != "" || !strings.Contains(text, want[i]) {
			t.Errorf("event %d, %s, says %s, want %q", i, e.Type, text, want[i])
		}
	}
}

// TestStrict: an event whose type has no contract may be written, unless Strict is set. It is
// never changed when it is read.
func TestStrict(t *testing.T) {
	types, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		t.Fatal(err)
	}
	for _, strict := range []bool{false, true} {
		cfg := envelopes.Config{Contracts: types, Strict: strict}
		translator, err := envelopes.New(cfg, event.Source{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		err = translator.Keeps(&event.Envelope{Type: "order.plcaed", Version: 1})
		if refused := errors.Is(err, contracts.ErrUnknown) && strings.Contains(err.Error(), `did you mean "order.placed"`); refused != strict {
			t.Errorf("strict %t: %v", strict, err)
		}
		for _, e := range said(t, cfg, tables{}, transaction(1, message(envelopes.MessagePrefix, `{"type": "order.plcaed"}`))) {
			if e.Type != "order.plcaed" || e.Metadata != nil {
				t.Errorf("strict %t: it is read as %s with %s", strict, e.Type, e.Metadata)
			}
		}
	}
}
