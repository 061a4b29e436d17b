package audit

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/store/privacy/keys"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	quiet  = slog.New(slog.DiscardHandler)
	source = event.Source{SystemID: "7351234567890123456", Database: "shop"}
)

func table(id uint32, name string, columns ...row.Column) *row.Schema {
	return &row.Schema{ID: id, Version: 1, OID: 100 + id, Namespace: "public", Name: name, Key: []int{0}, Identity: 'd', Columns: columns}
}

func column(name string, class row.Class) row.Column {
	return row.Column{Name: name, Type: row.Type{Mod: -1, Name: "any", Class: class}}
}

type schemaList []*row.Schema

func (l schemaList) Schema(id uint32) (*row.Schema, bool) {
	if id == 0 || int(id) > len(l) {
		return nil, false
	}
	return l[id-1], true
}

var (
	customers = table(1, "customers", column("id", row.Int), column("country", row.String), column("email", row.String))
	orders    = table(2, "orders", column("id", row.Int), column("customer_id", row.Int), column("total", row.Numeric), column("note", row.JSON))
	parcels   = table(3, "parcels", column("id", row.Int), column("order_id", row.Int), column("customer_id", row.Int), column("address", row.String))
	catalog   = schemaList{customers, orders, parcels}

	personalData = privacy.Rules{"customer": {
		"public.customers": {ID: "id", Columns: []string{"email"}},
		"public.parcels":   {ID: "customer_id", Columns: []string{"address"}},
	}}
)

const rules = `
event: order.placed
on: {public.orders: insert}
data: {order_id: after.id, total: after.total}
with: {parcels: {rows: public.parcels, on: {order_id: id}}}
---
event: customer.moved
on: {public.customers: update}
when: before.email != after.email
data: {to: after.email}
`

// world is a journal and an index of its events.
type world struct {
	*Index
	t         *testing.T
	keys      *keys.Store
	letters   *deadletter.Store
	projector *stream.Projector
	lsn       pglogrepl.LSN
}

func newWorld(t *testing.T, cfg Config) *world {
	t.Helper()
	dir, ctx := t.TempDir(), t.Context()
	w := &world{t: t}
	cluster := devstack.Elasticsearch(t)
	client, err := search.NewClient(search.Config{URLs: []string{cluster.URL()}, Prefix: cluster.Prefix()})
	must(t, err)
	t.Cleanup(func() { must(t, client.Close(context.Background())) })
	w.keys, err = keys.Open(keys.Config{Dir: filepath.Join(dir, "keys"), Master: make([]byte, keys.MasterBytes)})
	must(t, err)
	t.Cleanup(func() { must(t, w.keys.Close()) })
	sealer := privacy.NewSealer(personalData, w.keys, nil)
	engine, err := segments.Open(filepath.Join(dir, "journal"), segments.Config{}, quiet)
	must(t, err)
	schemas := journal.WithSealer(catalog, sealer)
	j, err := journal.Open(ctx, engine, schemas, journal.Config{}, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, j.Close()) })
	kv, err := control.OpenPebble(filepath.Join(dir, "control"), quiet)
	must(t, err)
	t.Cleanup(func() { must(t, kv.Close()) })
	w.letters, err = deadletter.Open(ctx, kv)
	must(t, err)

	declared, err := envelopes.ParseRules("rules.yaml", []byte(rules))
	must(t, err)
	translator, err := envelopes.New(envelopes.Config{Rules: declared}, source, j)
	must(t, err)
	erased, err := envelopes.New(envelopes.Config{Rules: declared, See: func(e event.Event) (event.Event, error) {
		e, _, err := sealer.Without(e)
		return e, err
	}}, source, j)
	must(t, err)
	if cfg.Index == "" {
		cfg.Index = "events"
	}
	w.Index = New(cfg, Parts{Client: client, Journal: j, Source: source, Translator: translator, Sealer: sealer, Erased: erased})
	w.projector, err = stream.New(stream.Config{Name: "audit", OnRefusal: stream.Park, MaxAttempts: 1, Source: source}, w.Index,
		stream.Parts{Journal: j, Control: kv, Letters: w.letters, Schemas: schemas}, quiet)
	must(t, err)
	return w
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// commit appends a transaction, and returns the offset of its last event.
func (w *world) commit(at string, events ...event.Event) event.Offset {
	w.t.Helper()
	w.lsn += 0x100
	committed, err := time.Parse(time.RFC3339, at)
	must(w.t, err)
	for i := range events {
		events[i].Ordinal = uint32(i)
	}
	last, err := w.Journal.Append(w.t.Context(), []journal.Part{{
		XID: uint32(w.lsn), CommitLSN: w.lsn, EndLSN: w.lsn + 8, CommitTime: committed, Complete: true, Events: events,
	}})
	must(w.t, err)
	return last
}

// values is a row: nil is null.
func values(vs ...any) row.Row {
	var out []row.Value
	for _, v := range vs {
		if v == nil {
			out = append(out, row.Value{Kind: row.Null})
		} else {
			out = append(out, row.Value{Kind: row.Text, Text: fmt.Append(nil, v)})
		}
	}
	return row.New(out...)
}

func insert(s *row.Schema, vs ...any) event.Event {
	return event.Event{Op: event.Insert, Schema: s, After: values(vs...)}
}

func update(s *row.Schema, before, after row.Row) event.Event {
	return event.Event{Op: event.Update, Schema: s, Before: before, BeforeComplete: true, After: after}
}

// run runs the projector until it has handled everything.
func (w *world) run() {
	w.t.Helper()
	ctx, stop := context.WithCancel(w.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- w.projector.Run(ctx) }()
	devstack.Eventually(w.t, 5*time.Minute, func() error {
		if s := w.projector.Status(); s.Offset < w.Journal.Head().Offset || s.State == "starting" {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})
	stop()
	<-ended
}

// journaled returns the envelopes of the journal as it is now, as JSON.
func (w *world) journaled() (all []string) {
	w.t.Helper()
	r := envelopes.NewReader(w.Translator, w.Journal, stream.Span{Last: w.Journal.Head().Offset}, envelopes.Filter{})
	for r.At() < w.Journal.Head().Offset {
		envelopes, err := r.Read(w.t.Context(), stream.Bounds{})
		must(w.t, err)
		all = append(all, texts(envelopes)...)
	}
	return all
}

func texts(envelopes []event.Envelope) (all []string) {
	for i := range envelopes {
		all = append(all, string(envelopes[i].AppendJSON(nil)))
	}
	return all
}

// found returns the events of all pages of a query.
func (w *world) found(q Query) (all []string) {
	w.t.Helper()
	q.Upto = w.Journal.Head().Offset
	if q.Limit == 0 {
		q.Limit = 50
	}
	for pages := 0; q.After != envelopes.Upto(q.Upto); pages++ {
		envelopes, next, err := w.Read(w.t.Context(), q)
		must(w.t, err)
		if pages > 50 || next == q.After {
			w.t.Fatalf("no end of pages, at %s", next)
		}
		all, q.After = append(all, texts(envelopes)...), next
	}
	return all
}

// raw asks the cluster.
func (w *world) raw(method, path string, body any) string {
	w.t.Helper()
	var reply json.RawMessage
	must(w.t, w.Client.Do(w.t.Context(), method, path, nil, body, &reply))
	return string(reply)
}

// matching returns how many documents match a query of Elasticsearch, which is given as JSON.
func (w *world) matching(query string) string {
	w.t.Helper()
	var answer struct{ Count json.Number }
	must(w.t, w.refresh(w.t.Context()))
	must(w.t, json.Unmarshal([]byte(w.raw(http.MethodPost, "/"+w.pattern()+"/_count", json.RawMessage(`{"query":`+query+`}`))), &answer))
	return answer.Count.String()
}
