package audit

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
)

// The index of each month has the events that the journal has, to the byte, and they can be found. Writing them again
// changes nothing.
func TestEventsAreKept(t *testing.T) {
	w := newWorld(t, Config{})
	w.commit("2026-11-30T23:59:59Z",
		event.Event{Op: event.Message, Prefix: event.ContextPrefix, Content: []byte(`{"correlation_id":"req-1"}`)},
		insert(parcels, 5, 1, 42, "Elm Street"), insert(orders, 1, 42, "10.50", `{"a": 1.50, "b": "<x>"}`))
	w.commit("2026-12-01T00:00:00Z", insert(orders, 2, 43, "99", nil), update(customers, values(42, "DE", "a@b"), values(42, "FR", "a@b")))
	w.commit("2026-12-02T00:00:00Z", event.Event{Op: event.Message, Prefix: "audit", Content: []byte("by hand")})
	w.run()
	all := w.journaled()
	if len(all) != 7 {
		t.Fatalf("the journal says %d things: %s", len(all), strings.Join(all, "\n"))
	}
	if got := w.found(Query{}); !slices.Equal(got, all) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(all, "\n"))
	}
	if got := w.raw(http.MethodGet, "/"+w.pattern()+"/_alias", nil); !strings.Contains(got, "events-2026.11\"") || !strings.Contains(got, "events-2026.12\"") {
		t.Errorf("there are the indices %s", got)
	}

	for name, test := range map[string]struct {
		q    Query
		want []string
	}{
		"pages of two":   {Query{Limit: 2}, all},
		"type":           {Query{Filter: envelopes.Filter{Types: []string{"order.placed"}}}, []string{all[2], all[4]}},
		"types":          {Query{Filter: envelopes.Filter{Types: []string{"orders.*", "message"}}}, []string{all[1], all[3], all[6]}},
		"table":          {Query{Filter: envelopes.Filter{Tables: []string{"public.customers"}}}, []string{all[5]}},
		"subject":        {Query{Filter: envelopes.Filter{Subject: "public.orders/2"}}, []string{all[3], all[4]}},
		"key":            {Query{Filter: envelopes.Filter{Key: "42"}}, []string{all[5]}},
		"correlation id": {Query{Filter: envelopes.Filter{CorrelationID: "req-1"}}, all[:3]},
		"nothing":        {Query{Filter: envelopes.Filter{Subject: "public.orders/2", CorrelationID: "req-1"}}, nil},
		"since":          {Query{Since: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)}, all[3:]},
		"until":          {Query{Until: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)}, all[:6]},
	} {
		if got := w.found(test.q); !slices.Equal(got, test.want) {
			t.Errorf("%s: got\n%s\nwant\n%s", name, strings.Join(got, "\n"), strings.Join(test.want, "\n"))
		}
	}
	if n := w.matching(`{"term":{"event.data.after.note.a":"1.50"}}`); n != "1" {
		t.Errorf("%s documents are found by what is in their data", n)
	}

	_, err := w.projector.Replay(t.Context(), projectors.ReplayRange{}, nil)
	must(t, err)
	if n := w.matching(`{"match_all":{}}`); n != "7" {
		t.Errorf("after a replay there are %s documents", n)
	}
	if last, err := w.Last(t.Context()); err != nil || last != w.Journal.Head().Offset {
		t.Errorf("the last event is %s, %v", last, err)
	}
}

// Events that Elasticsearch refuses become dead letters, and no others.
func TestRefusedEvents(t *testing.T) {
	w := newWorld(t, Config{})
	w.commit("2026-12-01T00:00:00Z", insert(orders, 1, 42, "1", nil), insert(orders, 2, 42, "2", `{"twice": 1, "twice": 2}`), insert(orders, 3, 42, "3", nil))
	w.run()
	if n := w.letters.Count("audit"); n != 1 {
		t.Errorf("there are %d dead letters", n)
	}
	if got := w.found(Query{Filter: envelopes.Filter{Types: []string{"orders.created"}}}); len(got) != 2 {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
}

// Indices are deleted when all their events are older than the retention. Older events are not written at all.
func TestRetention(t *testing.T) {
	w := newWorld(t, Config{Daily: true, Retention: 48 * time.Hour})
	now := time.Now().UTC()
	day := func(n int) string { return now.AddDate(0, 0, n).Format(time.RFC3339) }
	w.commit(day(0), insert(orders, 1, 42, "1", nil))
	w.commit(day(-1), insert(orders, 2, 42, "2", nil))
	w.commit(day(-5), insert(orders, 3, 42, "3", nil))
	w.run()
	if n := w.matching(`{"match_all":{}}`); n != "4" { // two for each order
		t.Errorf("there are %s documents", n)
	}
	deleted, err := w.Expire(t.Context(), now.AddDate(0, 0, 2).Truncate(24*time.Hour).Add(time.Hour))
	if want := w.of(now.AddDate(0, 0, -1)); err != nil || !slices.Equal(deleted, []string{want}) {
		t.Errorf("deleted %v, %v; want %s", deleted, err, want)
	}
	if n := w.matching(`{"match_all":{}}`); n != "2" {
		t.Errorf("%s documents are left", n)
	}
}

// The template names the lifecycle. A cluster without lifecycles, as that of the tests, refuses it, and the error says
// what to do.
func TestLifecycle(t *testing.T) {
	w := newWorld(t, Config{Lifecycle: "a-year"})
	settings := w.template()["template"].(map[string]any)["settings"].(map[string]any)
	if settings["index.lifecycle.name"] != "a-year" {
		t.Errorf("the template has the settings %v", settings)
	}
	err := w.prepare(t.Context())
	if err != nil && (sink.Class(err) != sink.Fatal || !strings.Contains(sink.Hint(err), "events.audit.retention")) {
		t.Errorf("%v, with the hint %q", err, sink.Hint(err))
	}
}

func TestPeriods(t *testing.T) {
	month, day := &Index{name: "x-events"}, &Index{name: "x-events", cfg: Config{Daily: true}}
	at := time.Date(2026, 12, 31, 23, 30, 0, 0, time.FixedZone("", -3600))
	if got := month.of(at); got != "x-events-2027.01" {
		t.Errorf("got %s", got)
	}
	if got := day.of(at); got != "x-events-2027.01.01" {
		t.Errorf("got %s", got)
	}
	if got := month.of(time.Time{}); got != "x-events-2000.01" {
		t.Errorf("got %s", got)
	}
	for index, want := range map[string]string{
		"x-events-2026.12": "2027-01-01", "x-events-2026.12.31": "2027-01-01", "x-events-2026.02.28": "2026-03-01",
		"x-events-2026": "", "x-events-2x-g1": "", "events-2026.12": "",
	} {
		end, ours := month.end(index)
		if got := end.Format(time.DateOnly); ours != (want != "") || ours && got != want {
			t.Errorf("%s ends %s, %v", index, got, ours)
		}
	}
}
