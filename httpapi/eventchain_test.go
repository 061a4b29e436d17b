package httpapi

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/apitest"
)

// caused appends the n-th transaction, which has a context and one event. It returns the event.
func caused(t *testing.T, w *world, n int, context string) said {
	t.Helper()
	schema, err := w.registry.Register(t.Context(), apitest.OrdersSchema)
	must(t, err)
	id := fmt.Sprint(n)
	tx := event.Transaction{
		XID: uint32(700 + n), CommitLSN: pglogrepl.LSN(n * 0x1000), EndLSN: pglogrepl.LSN(n*0x1000 + 0x30), CommitTime: commitTime.Add(time.Duration(n) * time.Second),
	}
	part := journal.Part{Transaction: tx, Complete: true, Events: []event.Event{
		{Transaction: &tx, Op: event.Message, Prefix: event.ContextPrefix, Content: []byte(context)},
		{Transaction: &tx, Ordinal: 1, Op: event.Insert, Schema: schema, After: row.Of(&id, nil, nil)},
	}}
	_, err = w.journal.Append(t.Context(), []journal.Part{part})
	must(t, err)
	events := into[eventsBody](t, w.get("/v1/events?subject=public.orders/"+id).want(t, 200)).Events
	return envelopeOf(t, events[0])
}

func TestEventChain(t *testing.T) {
	w := newWorld(t, nil)
	cause := caused(t, w, 1, `{"correlation_id":"r","causation_id":"command-7"}`)
	caused(t, w, 2, `{"correlation_id":"other"}`)
	it := caused(t, w, 3, `{"causation_id":"`+cause.ID+`","correlation_id":"r"}`)
	caused(t, w, 4, `{"correlation_id":"r"}`)
	effect := caused(t, w, 5, `{"causation_id":"`+it.ID+`"}`)
	caused(t, w, 6, `{"causation_id":"`+effect.ID+`"}`)

	body := into[eventChainBody](t, w.get("/v1/events/chain?id="+it.ID).want(t, 200))
	var got []string
	for _, link := range body.Events {
		got = append(got, link.Relation+" "+envelopeOf(t, link.Event).Subject)
	}
	want := []string{"cause public.orders/1", "event public.orders/3", "correlated public.orders/4", "effect public.orders/5", "effect public.orders/6"}
	if !slices.Equal(got, want) || body.Missing != "command-7" || !body.Searched.Complete || body.Searched.To != fmt.Sprint(uint64(w.journal.Head().Offset)) {
		t.Errorf("got %v, %+v, missing %s", got, body.Searched, body.Missing)
	}
	w.get("/v1/events/chain?id=nothing").want(t, 404)
	w.get("/v1/events/chain").want(t, 422)
}

func TestEventChainOfAnOldID(t *testing.T) {
	w := newWorld(t, nil)
	tx := event.Transaction{XID: 700, CommitLSN: 0x100, EndLSN: 0x130, CommitTime: commitTime}
	_, err := w.journal.Append(t.Context(), []journal.Part{{Transaction: tx, Complete: true, Events: []event.Event{
		{Op: event.Message, Prefix: "lanternist.event", Content: []byte(`{"event_id":"old","type":"order.submitted"}`)},
	}}})
	must(t, err)
	appendOrders(t, w, 2*scanBatches)
	if body := into[eventChainBody](t, w.get("/v1/events/chain?id=old").want(t, 200)); envelopeOf(t, body.Events[0].Event).ID != "old" {
		t.Errorf("got %+v", body)
	}
	w.get("/v1/events/chain?id=old&from=2.0").want(t, 404)
}
