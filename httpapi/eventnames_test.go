package httpapi

import (
	"strings"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/schemas/listing"
	"github.com/lanternist/lanternist/store/journal"
)

// namedSchemas knows a table that was renamed, one without events, and a declared type.
type namedSchemas struct{ Schemas }

func (namedSchemas) TableSchemas() []wire.TableSchema {
	return []wire.TableSchema{{Table: "public.orders", Versions: []wire.SchemaVersion{{Table: "public.purchases"}, {Table: "public.orders"}}}, {Table: "sales.carts"}}
}

func (namedSchemas) EventTypes() ([]listing.Entry, error) {
	return []listing.Entry{{Type: "cart.opened"}, {Type: "orders.created"}, {Type: "orders.updated"}, {Type: "sales.carts.created"}, {Type: "sensor.read_1"}}, nil
}

// TestMisspeltEventNames asks for tables and types that are nearly known ones, and for others that have no events yet.
func TestMisspeltEventNames(t *testing.T) {
	w := newWorld(t, func(_ *route.Config, p *Parts) { p.Schemas = namedSchemas{} })
	appendOrders(t, w, 1)
	emitted := event.Transaction{XID: 900, CommitLSN: 0x9000, EndLSN: pglogrepl.LSN(0x9030), CommitTime: commitTime}
	_, err := w.journal.Append(t.Context(), []journal.Part{{Transaction: emitted, Complete: true, Events: []event.Event{{
		Transaction: &emitted, Op: event.Message, Prefix: "lanternist.event", Content: []byte(`{"type":"cart.openned","subject":"cart-1","data":{}}`),
	}}}})
	must(t, err)
	for query, meant := range map[string]string{
		"table=public.ordres": "public.orders", "table=public.order": "public.orders", "table=Public.Orders": "public.orders", "table=publc.*": "public.*",
		"type=ordres.updated": "orders.updated", "type=orders.updatd": "orders.updated", "type=orders.update": "orders.updated", "type=ordres.*": "orders.*",
		"type=cart.opend": "cart.opened", "type=orders.created&type=cart.opend": "cart.opened",
	} {
		for _, path := range []string{"/v1/events?", "/v1/events/stream?"} {
			if p := w.get(path+query).want(t, 422).problem(t); len(p.Errors) != 1 || !strings.Contains(p.Errors[0].Message, `did you mean "`+meant+`"`) {
				t.Errorf("%s: got %+v, want a hint at %s", query, p, meant)
			}
		}
	}
	w.get("/v1/events/wait?projector=orders.cache&correlation_id=a&wait=0s&type=orders.updatd").want(t, 422)
	for _, query := range []string{
		"table=public.orders", "table=public.purchases", "table=sales.carts", "table=public.*", "table=public.invoices", "type=cart.opened", "type=cart.*",
		"type=orders.updated", "type=invoice.paid", "type=cart.reopened", "type=sensor.read_2",
	} {
		if body := into[eventsBody](t, w.get("/v1/events?"+query).want(t, 200)); len(body.Notes) > 0 {
			t.Errorf("%s: notes %q", query, body.Notes)
		}
	}
	// The journal has an event of this type, so it is no mistake, declared or not.
	if body := into[eventsBody](t, w.get("/v1/events?type=cart.openned").want(t, 200)); len(body.Events) != 1 {
		t.Errorf("got %s", body.Events)
	}
	// order.created may be an event of the application that has not come yet.
	if body := into[eventsBody](t, w.get("/v1/events?type=order.created").want(t, 200)); len(body.Notes) != 1 || !strings.Contains(body.Notes[0], `"orders.created"`) {
		t.Errorf("notes %q", body.Notes)
	}
}
