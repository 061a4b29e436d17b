// Package sinktest is the conformance suite of sink.Store: it tests what every sink must do. A sink's own tests
// call Run, and test what only some sinks can do.
package sinktest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// Sink is an empty store of the view that View returns.
type Sink struct {
	Store sink.Store
	// Read returns what readers see under an id, and whether there is a document.
	Read func(t *testing.T, id string) (body string, ok bool)
}

// Run runs the suite. Each test gets a sink of its own.
func Run(t *testing.T, open func(t *testing.T, view *views.View) Sink) {
	for _, test := range []struct {
		name string
		run  func(t *testing.T, s Sink)
	}{
		{"nothing is stored", empty},
		{"generations", generations},
		{"retire", retire},
		{"create replaces what a crash left", createReplaces},
		{"checkpoint", checkpoint},
		{"an older version changes nothing", versions},
		{"ids", ids},
		{"values", values},
		{"concurrent writes", concurrentWrites},
		{"relabel", relabel},
		{"ids with a prefix", idsWithPrefix},
		{"drop", drop},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(t, open(t, View(t))) })
	}
}

// promoted creates and promotes a generation.
func promoted(t *testing.T, s Sink, number int) sink.Generation {
	t.Helper()
	g := created(t, s, number)
	must(t, s.Store.Promote(t.Context(), number))
	return g
}

func created(t *testing.T, s Sink, number int) sink.Generation {
	t.Helper()
	g, err := s.Store.Create(t.Context(), sink.Info{Number: number, Hash: fmt.Sprintf("h%d", number), Epoch: "7-1"})
	must(t, err)
	return g
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// put writes documents, all of which must be accepted.
func put(t *testing.T, g sink.Generation, version event.Offset, docs ...views.Document) {
	t.Helper()
	failures, err := g.Write(t.Context(), version, docs)
	must(t, err)
	for _, f := range failures {
		t.Fatalf("document %s: %v", docs[f.Index].ID, f.Err)
	}
}

// want checks what readers see; "" is no document.
func (s Sink) want(t *testing.T, id, want string) {
	t.Helper()
	got, ok := s.Read(t, id)
	if ok != (want != "") || got != want {
		t.Errorf("document %s: got %q, want %q", id, got, want)
	}
}

// Order returns a document of the view.
func Order(id int, customer, note string) views.Document {
	return views.Document{
		ID:      fmt.Sprint(id),
		Body:    fmt.Appendf(nil, `{"id":%d,"customer_id":%q,"status":"new","total":%d.50,"note":%q,"placed_at":"2026-01-31T12:00:00+00:00"}`, id, customer, id, note),
		Lookups: []string{customer},
	}
}

func gone(id string) views.Document { return views.Document{ID: id} }

func empty(t *testing.T, s Sink) {
	if infos, err := s.Store.Generations(t.Context()); err != nil || len(infos) != 0 {
		t.Errorf("generations: %v, %v", infos, err)
	}
	if _, err := s.Store.Open(t.Context(), 1); !errors.Is(err, sink.ErrNoGeneration) {
		t.Errorf("open: %v", err)
	}
	if err := s.Store.Promote(t.Context(), 1); !errors.Is(err, sink.ErrNoGeneration) {
		t.Errorf("promote: %v", err)
	}
	if err := s.Store.Retire(t.Context(), 1); err != nil {
		t.Errorf("retire: %v", err)
	}
}

func generations(t *testing.T, s Sink) {
	first, tenth := Order(1, "7", "one"), Order(1, "7", "ten")
	g1 := promoted(t, s, 1)
	put(t, g1, 5, first)
	info := sink.Info{
		Number: 10, Hash: "h10", Binding: "b10", Definition: "view: orders", Epoch: "7-2", Deployment: "shop", Created: time.Date(2026, 11, 20, 23, 4, 12, 0, time.UTC),
	}
	g10, err := s.Store.Create(t.Context(), info)
	must(t, err)
	put(t, g10, 6, tenth, Order(2, "7", "ten"))
	s.want(t, "1", string(first.Body))
	infos, err := s.Store.Generations(t.Context())
	must(t, err)
	if len(infos) != 2 || infos[0].Number != 1 || !infos[0].Live || infos[1] != info {
		t.Errorf("generations: %+v", infos)
	}
	must(t, s.Store.Promote(t.Context(), 10))
	must(t, s.Store.Promote(t.Context(), 10)) // changes nothing
	s.want(t, "1", string(tenth.Body))
	must(t, s.Store.Promote(t.Context(), 1))
	s.want(t, "1", string(first.Body))
	s.want(t, "2", "")
}

func retire(t *testing.T, s Sink) {
	g1 := promoted(t, s, 1)
	put(t, g1, 5, Order(1, "7", "old"))
	if err := s.Store.Retire(t.Context(), 1); sink.Class(err) != sink.Fatal {
		t.Errorf("retire the live generation: %v", err)
	}
	g2 := created(t, s, 2)
	kept := Order(2, "7", "new")
	put(t, g2, 6, kept)
	must(t, s.Store.Promote(t.Context(), 2))
	must(t, s.Store.Retire(t.Context(), 1))
	must(t, s.Store.Retire(t.Context(), 1))
	s.want(t, "2", string(kept.Body))
	if infos, err := s.Store.Generations(t.Context()); err != nil || len(infos) != 1 {
		t.Errorf("generations: %v, %v", infos, err)
	}
	if failures, err := g1.Write(t.Context(), 7, []views.Document{Order(1, "7", "late")}); err == nil && len(failures) == 0 {
		t.Error("a retired generation accepts a write")
	}
}

func createReplaces(t *testing.T, s Sink) {
	promoted(t, s, 1)
	crashed := created(t, s, 2)
	put(t, crashed, 6, Order(1, "7", "old"))
	must(t, crashed.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 6}))
	g := created(t, s, 2)
	if _, ok, err := g.Checkpoint(t.Context()); ok || err != nil {
		t.Errorf("checkpoint of a new generation: %v, %v", ok, err)
	}
	if list := idsOf(t, g); len(list) != 0 {
		t.Errorf("documents of a new generation: %v", list)
	}
}

func checkpoint(t *testing.T, s Sink) {
	g := promoted(t, s, 1)
	if _, ok, err := g.Checkpoint(t.Context()); ok || err != nil {
		t.Fatalf("checkpoint of a new generation: %v, %v", ok, err)
	}
	want := sink.Checkpoint{
		Offset: 1<<62 + 1, Round: 1<<62 + 3, LSN: 1<<60 + 1, JournalID: "j", Served: true, Time: time.Date(2026, 11, 20, 23, 4, 12, 5, time.UTC),
	}
	must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 1}))
	must(t, g.SaveCheckpoint(t.Context(), want))
	again, err := s.Store.Open(t.Context(), 1)
	must(t, err)
	if got, ok, err := again.Checkpoint(t.Context()); got != want || !ok || err != nil {
		t.Errorf("got %+v, %v, %v; want %+v", got, ok, err, want)
	}
}

func versions(t *testing.T, s Sink) {
	g := promoted(t, s, 1)
	newest, same := Order(1, "7", "newest"), Order(1, "7", "same")
	put(t, g, 5, newest)
	put(t, g, 4, Order(1, "7", "stale"))
	put(t, g, 3, gone("1"))
	s.want(t, "1", string(newest.Body))
	put(t, g, 5, same)
	s.want(t, "1", string(same.Body))
	put(t, g, 6, gone("1"), gone("2"))
	s.want(t, "1", "")
	put(t, g, 5, Order(1, "7", "stale"), Order(2, "7", "stale"))
	s.want(t, "1", "")
	s.want(t, "2", "")
	back := Order(1, "8", "back")
	put(t, g, 7, back)
	s.want(t, "1", string(back.Body))
	// A runner deletes a parked document with the version before the refused one.
	put(t, g, 1<<32-1, gone("1"))
	s.want(t, "1", "")
	put(t, g, 1<<32, back)
	put(t, g, 1<<32-1, gone("1"))
	s.want(t, "1", string(back.Body))
}

func ids(t *testing.T, s Sink) {
	g := promoted(t, s, 1)
	var docs []views.Document
	var want []string
	for i := range 2500 {
		docs, want = append(docs, Order(i+1000, "7", "é")), append(want, fmt.Sprint(i+1000))
	}
	put(t, g, 1, docs...)
	put(t, g, 2, gone("1000"), gone("1"))
	if got := idsOf(t, g); !slices.Equal(got, want[1:]) {
		t.Errorf("got %d ids, want %d", len(got), len(want)-1)
	}
	stop := errors.New("stop")
	if err := g.IDs(t.Context(), func(string) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("error of visit: %v", err)
	}
	held, err := g.Documents(t.Context(), []string{"2000", "1000", "1001"})
	must(t, err)
	if string(held[0].Body) != string(docs[1000].Body) || held[1].Body != nil || string(held[2].Body) != string(docs[1].Body) {
		t.Errorf("documents: %s, %s, %s", held[0].Body, held[1].Body, held[2].Body)
	}
	held, err = g.Documents(t.Context(), []string{"", strings.Repeat("x", 9000), "1001"}) // as dead letters have them
	must(t, err)
	if held[0].Body != nil || held[1].Body != nil || string(held[2].Body) != string(docs[1].Body) {
		t.Errorf("documents with impossible ids: %s, %s, %s", held[0].Body, held[1].Body, held[2].Body)
	}
	if n, ok, err := g.Count(t.Context()); err != nil || ok && n != 2499 {
		t.Errorf("count: %d, %v", n, err)
	}
}

// idsOf lists all ids, sorted, each once.
func idsOf(t *testing.T, g sink.Generation) []string {
	t.Helper()
	var list []string
	must(t, g.IDs(t.Context(), func(id string) error {
		list = append(list, id)
		return nil
	}))
	slices.Sort(list)
	return slices.Compact(list)
}

// values writes what users write: documents come back byte by byte.
func values(t *testing.T, s Sink) {
	g := promoted(t, s, 1)
	for i, body := range []string{
		`{"id":1,"note":"a \"b\" \\ 'c' {d,e} $1 %s 😀 l'été"}`,
		`{"id":2,"note":""}`,
		`{"id":3,"note":null,"total":null,"placed_at":null}`,
		`{"id":4,"total":1234567890123456789012345678901234567890.10}`,
		`{"id":5,"placed_at":"infinity","total":"NaN"}`,
		`{"id":6,"placed_at":"0044-03-15T00:00:00+00:00 BC"}`,
		`{"id":7,"placed_at":"12026-01-31T12:00:00.123456+00:00"}`,
		`{"id":8,"status":"new"}`,
	} {
		id := fmt.Sprintf("%d:é'\"", i)
		put(t, g, event.Offset(i+1), views.Document{ID: id, Body: []byte(body), Lookups: []string{"7"}})
		s.want(t, id, body)
	}
}

// concurrentWrites writes the same documents in another order at the same time, as workers of one round may.
func concurrentWrites(t *testing.T, s Sink) {
	g := promoted(t, s, 1)
	var writers sync.WaitGroup
	for w := range 4 {
		writers.Go(func() {
			for version := range 10 {
				docs := make([]views.Document, 50)
				for i := range docs {
					docs[i] = Order(i, "7", fmt.Sprint(version))
				}
				if w%2 == 0 {
					slices.Reverse(docs)
				}
				if failures, err := g.Write(t.Context(), event.Offset(version+1), docs); err != nil || len(failures) > 0 {
					t.Errorf("write: %v, %v", failures, err)
				}
			}
		})
	}
	writers.Wait()
	last := Order(49, "7", "9")
	s.want(t, "49", string(last.Body))
}

func drop(t *testing.T, s Sink) {
	must(t, s.Store.Drop(t.Context())) // nothing is there
	put(t, promoted(t, s, 1), 1, Order(1, "7", "one"))
	created(t, s, 2)
	must(t, s.Store.Drop(t.Context()))
	if infos, err := s.Store.Generations(t.Context()); err != nil || len(infos) != 0 {
		t.Errorf("generations: %v, %v", infos, err)
	}
	again := Order(1, "7", "again")
	put(t, promoted(t, s, 1), 1, again)
	s.want(t, "1", string(again.Body))
}
