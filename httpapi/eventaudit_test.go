package httpapi

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/audit"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/devstack"
)

// newAuditedWorld returns a world with an audit index. The status of the projector has the offset that the index has
// reached. j is the journal; nil is the world's own.
func newAuditedWorld(t *testing.T, j *journal.Journal) (w *world, index *audit.Index, written *apitest.Projector) {
	t.Helper()
	written = apitest.NewProjector("audit")
	w = newWorld(t, func(_ *route.Config, p *Parts) {
		cluster := devstack.Elasticsearch(t)
		client, err := search.NewClient(search.Config{URLs: []string{cluster.URL()}, Prefix: cluster.Prefix()})
		must(t, err)
		t.Cleanup(func() { must(t, client.Close(context.Background())) })
		if j != nil {
			p.Journal = j
		}
		index = audit.New(audit.Config{Index: "events"}, audit.Parts{Client: client, Journal: p.Journal, Translator: p.Translator})
		p.Audit = &Audit{Index: index, Projector: written}
	})
	return w, index, written
}

// Pages come from the audit index up to the offset that it has reached, and then from the journal. Their events are
// those of the journal.
func TestAuditedEvents(t *testing.T) {
	t.Parallel()
	w, index, written := newAuditedWorld(t, nil)
	appendOrders(t, w, 3)
	w.get("/v1/events?source=audit").want(t, 503) // the offset of the index is not known yet

	wanted := into[eventsBody](t, w.get("/v1/events").want(t, 200))
	places := make([]event.Offset, len(wanted.Events))
	for i, raw := range wanted.Events {
		places[i] = envelopeOf(t, raw).Place.Offset
	}
	events, err := stream.NewReader(w.journal, stream.Span{Last: places[5]}, stream.Filter{}).Read(t.Context(), stream.Bounds{})
	must(t, err)
	must(t, index.Handle(t.Context(), events))
	written.SetOffset(places[5])

	// read reads all pages of a query, and returns the source of each event.
	read := func(query string) (all, sources []string) {
		for next := ""; ; {
			path := "/v1/events?source=audit&limit=2&" + query
			if next != "" {
				path += "&cursor=" + next
			}
			body := into[eventsBody](t, w.get(path).want(t, 200))
			for _, raw := range body.Events {
				all, sources = append(all, string(raw)), append(sources, body.Source)
			}
			if body.Done || body.Next == next || len(all) > 9 {
				return all, sources
			}
			next = body.Next
		}
	}
	want := func(from, to int) (all []string) {
		for _, raw := range wanted.Events[from:to] {
			all = append(all, string(raw))
		}
		return all
	}
	check := func(query string, from, to int) {
		t.Helper()
		got, sources := read(query)
		if !slices.Equal(got, want(from, to)) {
			t.Errorf("%s: got %d events\n%s\nwant those from %d to %d", query, len(got), got, from, to)
		}
		for i, source := range sources {
			if (source == fromAudit) != (from+i < 6) {
				t.Errorf("%s: event %d is from the %s", query, from+i, source)
			}
		}
	}
	check("", 0, 9)
	check("key=2-1", 4, 5)
	check("subject=public.orders/3-1", 7, 8)
	check(fmt.Sprintf("from=%d", places[3]), 4, 9)
	check(fmt.Sprintf("to=%d", places[1]), 0, 3)
	check("from=2026-11-20T23:06:00Z&to=2026-11-20T23:06:30Z", 3, 6)

	w.get("/v1/events?source=journl").want(t, 422)
	newWorld(t, nil).get("/v1/events?source=audit").want(t, 422)
}

// What the journal has dropped is still in the audit index.
func TestAuditedEventsOfLongAgo(t *testing.T) {
	t.Parallel()
	engine, err := segments.Open(filepath.Join(t.TempDir(), "short"), segments.Config{SegmentSize: 1 << 20}, quiet)
	must(t, err)
	table := *apitest.OrdersSchema
	table.ID = 1
	short, err := journal.Open(t.Context(), engine, oneTable{&table}, journal.Config{Retention: journal.Retention{Size: 1 << 20}}, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, short.Close()) })
	w, index, written := newAuditedWorld(t, short)
	text := strings.Repeat("x", 64<<10)
	for n := 1; short.First() <= 3; n++ {
		tx := event.Transaction{
			XID: uint32(700 + n), CommitLSN: pglogrepl.LSN(n * 0x1000), EndLSN: pglogrepl.LSN(n*0x1000 + 0x30),
			CommitTime: commitTime.Add(time.Duration(n) * time.Minute),
		}
		id := fmt.Sprint(n)
		offset, err := short.Append(t.Context(), []journal.Part{{Transaction: tx, Complete: true, Events: []event.Event{{Op: event.Insert, Schema: &table, After: row.Of(&id, nil, &text)}}}})
		must(t, err)
		if n > 3 {
			continue
		}
		events, err := stream.NewReader(short, stream.Span{After: offset - 1, Last: offset}, stream.Filter{}).Read(t.Context(), stream.Bounds{})
		must(t, err)
		must(t, index.Handle(t.Context(), events))
		written.SetOffset(offset)
	}
	const old = "/v1/events?to=2026-11-20T23:05:30Z" // the first one committed before that
	w.get(old).want(t, 410)
	body := into[eventsBody](t, w.get(old+"&source=audit").want(t, 200))
	if len(body.Events) != 1 || envelopeOf(t, body.Events[0]).Subject != "public.orders/1" {
		t.Errorf("got %d events", len(body.Events))
	}
	if end := into[eventsBody](t, w.get(old+"&source=audit&cursor="+body.Next).want(t, 200)); len(end.Events) != 0 || !end.Done {
		t.Errorf("after the last one there are %d events, done: %t", len(end.Events), end.Done)
	}
}

// oneTable returns the same schema for all events.
type oneTable struct{ table *row.Schema }

func (o oneTable) Schema(uint32) (*row.Schema, bool) { return o.table, true }
