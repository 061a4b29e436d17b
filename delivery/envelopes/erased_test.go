package envelopes_test

import (
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// A row with erased values is still an event, and its metadata names the columns.
func TestErasedEventsAreEvents(t *testing.T) {
	text := func(s string) row.Value { return row.Value{Kind: row.Text, Text: []byte(s)} }
	e := event.Event{Op: event.Insert, Schema: debezium,
		After: row.New(text(uuid), text("order"), text("42"), text("order.placed"), row.Value{Kind: row.Erased}, text("7"))}
	got := said(t, envelopes.Config{Outboxes: []envelopes.Outbox{{Table: "public.outbox"}}}, tables{debezium}, transaction(1, e))
	compare(t, got, uuid+` order.placed v1 order-42 null {"lanternist.erased":["payload"],"tenant":7} ||`)

	derived := said(t, envelopes.Config{Rules: rules(t, `{event: order.placed, on: public.orders, data: {status: after.status}}`)}, store,
		transaction(1, event.Event{Op: event.Insert, Schema: orders, After: row.New(text("1"), text("7"), row.Value{Kind: row.Erased}, text("1"))}))
	if len(derived) != 2 || string(derived[1].Data) != `{"status":null}` || string(derived[1].Metadata) != `{"lanternist.erased":["status"]}` {
		t.Errorf("a rule makes %+v", derived)
	}
}
