package envelopes_test

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/testplan"
)

const searchRules = `
event: order.changed
on: {public.orders: [insert, update]}
subject: "'order-' + string(after.id)"
data: {}
---
event: customer.ordered
on: {public.orders: delete}
subject: before.customer
data: {}
---
event: tag.set
on: {public.tags: insert}
subject: "after.name + '-tag'"
data: {}
`

// searchTables returns a table, its next definition, its renamed one, tables with other keys, an outbox and the event
// store.
func searchTables() tables {
	text := func(name string) row.Column {
		return row.Column{Name: name, Type: row.Type{Name: "text", Class: row.String}}
	}
	all := tables{
		table(1, "public", "orders", column("id", row.Int), text("customer")),
		table(2, "public", "orders", text("customer"), column("id", row.Int)),
		table(3, "public", "purchases", column("id", row.Int), text("customer")),
		table(4, "public", "tags", text("name"), column("id", row.Int)),
		table(5, "public", "flags", column("up", row.Bool), column("id", row.Int)),
		table(6, "public", "log", column("id", row.Int)),
		table(7, "lanternist", "outbox", text("id"), text("aggregatetype"), text("aggregateid"), text("type")),
		table(8, "lanternist", "events", column("id", row.Int), column("event_id", row.UUID), text("stream"), text("type")),
	}
	all[1].OID, all[2].OID = all[0].OID, all[0].OID
	all[1].Key, all[3].Key, all[4].Key, all[5].Key = []int{1}, []int{0, 1}, []int{0, 1}, nil
	return all
}

func randomEvent(r *rand.Rand, s *row.Schema) event.Event {
	randomRow := func() (vs []any) {
		for _, c := range s.Columns {
			v := []any{"order", "a-b", "a,b", "ü /%", "", "null", "order-1", 1, 2, r.IntN(40)}[r.IntN(10)]
			switch {
			case r.IntN(100) == 0:
				v = []any{nil, "?"}[r.IntN(2)]
			case c.Type.Class == row.Int, c.Type.Class == row.UUID:
				v = r.IntN(200)
			case c.Type.Class == row.Bool:
				v = "t"
			}
			vs = append(vs, v)
		}
		return vs
	}
	switch n := r.IntN(100); {
	case n == 0:
		return event.Event{Op: event.Truncate, Schema: s}
	case n == 1:
		return message(envelopes.MessagePrefix, fmt.Sprintf(`{"event_id":"m%d","type":"said","subject":"order-%d"}`, r.IntN(9), r.IntN(9)))
	case n < 5:
		return message(event.ContextPrefix, `{"correlation_id":"c"}`)
	case n < 20:
		return deletion(s, randomRow()...)
	case n < 50:
		return update(s, randomRow(), randomRow())
	}
	return insert(s, randomRow()...)
}

func readAll(t testing.TB, reader *envelopes.Reader) (all []event.Envelope) {
	t.Helper()
	for {
		read, err := reader.Read(t.Context(), stream.Bounds{Events: 50, Batches: 64})
		if all = append(all, read...); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

// TestSkippingHidesNothing compares the envelopes of an id, a subject or a key with those of a reader without a filter.
func TestSkippingHidesNothing(t *testing.T) {
	r, schemas := rand.New(rand.NewPCG(testplan.Seed(t), 0)), searchTables()
	j := openJournal(t, schemas)
	for n := range 80 {
		s, events := schemas[r.IntN(len(schemas))], []event.Event{}
		for range 1 + r.IntN(12) {
			events = append(events, randomEvent(r, s))
		}
		for range r.IntN(2) * 1024 { // so that there are many summaries
			events = append(events, message(event.ContextPrefix, `{}`))
		}
		if _, err := j.Append(t.Context(), []journal.Part{transaction(n+1, events...)}); err != nil {
			t.Fatal(err)
		}
	}
	rules, err := envelopes.ParseRules("rules.yaml", []byte(searchRules))
	if err != nil {
		t.Fatal(err)
	}
	translator, err := envelopes.New(envelopes.Config{Rules: rules}, source, j)
	if err != nil {
		t.Fatal(err)
	}
	all := readAll(t, envelopes.NewReader(translator, j, stream.Span{Last: j.Head().Offset}, envelopes.Filter{}))
	for i := range 200 {
		if i%50 == 49 {
			j.Forget() // the summaries are made again, as after a restart
		}
		at := r.IntN(len(all))
		of := &all[at]
		filter := []envelopes.Filter{{Subject: of.Subject}, {Key: of.KeyText()}, {ID: of.ID}}[r.IntN(3)]
		if len(filter.ID) > 16 { // it is that of a change
			filter = envelopes.Filter{Subject: of.Subject}
		}
		span := stream.Span{After: all[r.IntN(at+1)].Place.Offset - 1, Last: all[at+r.IntN(len(all)-at)].Place.Offset}
		var want []string
		for _, e := range all {
			if e.Place.Offset > span.After && e.Place.Offset <= span.Last && slices.Contains([]string{"", e.ID}, filter.ID) &&
				slices.Contains([]string{"", e.Subject}, filter.Subject) && slices.Contains([]string{"", e.KeyText()}, filter.Key) {
				want = append(want, short(&e))
			}
		}
		if compare(t, readAll(t, envelopes.NewReader(translator, j, span, filter)), want...); t.Failed() {
			t.Fatalf("with %+v in %+v", filter, span)
		}
	}
}

// otherOrders returns a journal with an update of order 1, followed by batches of updates of others.
func otherOrders(t testing.TB, batches, each int) (*envelopes.Translator, *journal.Journal) {
	t.Helper()
	schemas := searchTables()
	j := openJournal(t, schemas)
	for n := range batches + 1 {
		events := []event.Event{update(schemas[0], []any{1, "a"}, []any{1, "b"})}
		if n > 0 {
			events = make([]event.Event, each)
			for i := range events {
				events[i] = update(schemas[0], []any{n*each + i, "a"}, []any{n*each + i, "b"})
			}
		}
		if _, err := j.Append(t.Context(), []journal.Part{transaction(n+1, events...)}); err != nil {
			t.Fatal(err)
		}
	}
	rules, err := envelopes.ParseRules("rules.yaml", []byte(searchRules))
	if err != nil {
		t.Fatal(err)
	}
	translator, err := envelopes.New(envelopes.Config{Rules: rules}, source, j)
	if err != nil {
		t.Fatal(err)
	}
	return translator, j
}

func TestBatchesOfOtherRowsAreNotRead(t *testing.T) {
	translator, j := otherOrders(t, 20, 1024)
	for _, filter := range []envelopes.Filter{{Subject: "public.orders/1"}, {Subject: "order-1"}, {Key: "1"}, {ID: "unknown"}} {
		reader := envelopes.NewReader(translator, j, stream.Span{Last: stream.Forever}, filter)
		got, err := reader.Read(t.Context(), stream.Bounds{Batches: 6}) // a summary can match by chance
		if err != nil || (len(got) == 0) != (filter.ID != "") || reader.At() != j.Head().Offset {
			t.Errorf("%+v: %d envelopes up to %s of %s, %v", filter, len(got), reader.At(), j.Head().Offset, err)
		}
	}
}

func BenchmarkSubject(b *testing.B) {
	for _, batches := range []int{0, 400} {
		translator, j := otherOrders(b, batches, 5000)
		b.Run(fmt.Sprint("others=", batches*5000), func(b *testing.B) {
			for b.Loop() {
				readAll(b, envelopes.NewReader(translator, j, stream.Span{Last: j.Head().Offset}, envelopes.Filter{Subject: "order-1"}))
			}
		})
	}
}
