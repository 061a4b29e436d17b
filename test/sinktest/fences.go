package sinktest

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
)

// RunFences tests the terms of a store. open prepares an empty sink for one
// test. Each call of its result returns a store of that sink that shares no state with the others, as in another process.
func RunFences(t *testing.T, open func(t *testing.T, view *views.View) (process func() Sink)) {
	for _, test := range []struct {
		name string
		run  func(t *testing.T, process func() Sink)
	}{
		{"an older term changes nothing", olderTerm},
		{"a cluster is entered and left in place", enterAndLeave},
		{"take-over from a busy writer", busyWriter},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(t, open(t, View(t))) })
	}
}

// fence gives a store a term and stores it.
func fence(t *testing.T, s Sink, term uint64) error {
	t.Helper()
	s.Store.UseTerm(term)
	return s.Store.Fence(t.Context())
}

func holder(t *testing.T, s Sink, term uint64) Sink {
	t.Helper()
	must(t, fence(t, s, term))
	return s
}

func opened(t *testing.T, s Sink, number int) sink.Generation {
	t.Helper()
	g, err := s.Store.Open(t.Context(), number)
	must(t, err)
	return g
}

func write(t *testing.T, g sink.Generation, version event.Offset, docs ...views.Document) error {
	failures, err := g.Write(t.Context(), version, docs)
	if len(failures) > 0 {
		return fmt.Errorf("a single document was refused: %v", failures[0].Err) //nolint:errorlint // it must not count as a refused term
	}
	return err
}

func wantRefused(t *testing.T, change string, err error, want sink.TermError) {
	t.Helper()
	got, ok := errors.AsType[*sink.TermError](err)
	if !ok || *got != want || !errors.Is(err, journal.ErrFenced) || errors.Is(err, sink.ErrLost) || sink.Class(err) != sink.Fatal {
		t.Errorf("%s: got %v, want: %v", change, err, &want)
	}
}

func wantGenerations(t *testing.T, s Sink, want string) {
	t.Helper()
	infos, err := s.Store.Generations(t.Context())
	must(t, err)
	got := ""
	for _, info := range infos {
		got += fmt.Sprintf("%d:%t ", info.Number, info.Live)
	}
	if got != want {
		t.Errorf("generations %q, want %q", got, want)
	}
}

func wantCheckpoint(t *testing.T, g sink.Generation, want event.Offset) {
	t.Helper()
	if cp, found, err := g.Checkpoint(t.Context()); err != nil || !found || cp.Offset != want {
		t.Errorf("checkpoint %v, %t, %v; want offset %v", cp.Offset, found, err, want)
	}
}

func olderTerm(t *testing.T, process func() Sink) {
	ctx, refusal := t.Context(), sink.TermError{Term: 9, Stored: 10}
	old := holder(t, process(), 9)
	first, second := promoted(t, old, 1), created(t, old, 2)
	put(t, first, 5, Order(1, "7", "old"))
	must(t, first.SaveCheckpoint(ctx, sink.Checkpoint{Offset: 5}))

	now := holder(t, process(), 10)
	must(t, fence(t, now, 10)) // changes nothing
	g, kept := opened(t, now, 1), Order(1, "7", "new")
	wantCheckpoint(t, g, 5)
	put(t, g, 6, kept, Order(3, "7", "deleted"))
	put(t, g, 7, gone("3"))

	wantRefused(t, "write", write(t, first, 8, Order(1, "7", "late"), Order(2, "7", "late")), refusal)
	wantRefused(t, "delete", write(t, first, 8, gone("1")), refusal)
	wantRefused(t, "write to a generation that is being built", write(t, second, 8, Order(1, "7", "late")), refusal)
	wantRefused(t, "checkpoint", first.SaveCheckpoint(ctx, sink.Checkpoint{Offset: 8}), refusal)
	_, err := old.Store.Create(ctx, sink.Info{Number: 3})
	wantRefused(t, "create", err, refusal)
	wantRefused(t, "promote", old.Store.Promote(ctx, 2), refusal)
	wantRefused(t, "retire", old.Store.Retire(ctx, 2), refusal)
	wantRefused(t, "drop", old.Store.Drop(ctx), refusal)
	wantRefused(t, "fence", fence(t, old, 9), refusal)
	wantGenerations(t, now, "1:true 2:false ")
	wantCheckpoint(t, g, 5)
	now.want(t, "1", string(kept.Body))
	now.want(t, "2", "")
	now.want(t, "3", "")

	must(t, now.Store.Retire(ctx, 2))
	must(t, now.Store.Drop(ctx))
	_, err = old.Store.Create(ctx, sink.Info{Number: 1})
	wantRefused(t, "create after the view was dropped", err, refusal)
	wantGenerations(t, now, "")
}

func enterAndLeave(t *testing.T, process func() Sink) {
	ctx := t.Context()
	g := promoted(t, process(), 1)
	put(t, g, 1, Order(1, "7", "one"))
	must(t, g.SaveCheckpoint(ctx, sink.Checkpoint{Offset: 1}))
	for i, term := range []uint64{4, 0, 5} {
		s, at := process(), event.Offset(i+2)
		if term != 0 {
			holder(t, s, term)
		}
		g := opened(t, s, 1)
		wantCheckpoint(t, g, at-1)
		put(t, g, at, Order(int(at), "7", "one"))
		must(t, g.SaveCheckpoint(ctx, sink.Checkpoint{Offset: at}))
		for id := 1; id <= int(at); id++ {
			s.want(t, fmt.Sprint(id), string(Order(id, "7", "one").Body))
		}
		if term == 0 {
			put(t, created(t, s, 2), at, Order(1, "7", "two"))
		}
		if term == 5 {
			put(t, opened(t, s, 2), at, Order(2, "7", "two"))
			must(t, s.Store.Promote(ctx, 2))
			must(t, s.Store.Retire(ctx, 1))
			wantGenerations(t, s, "2:true ")
		}
	}
}

// busyWriter checks that no write succeeds that begins after Fence has returned.
func busyWriter(t *testing.T, process func() Sink) {
	old, now := holder(t, process(), 1), process()
	g := promoted(t, old, 1)
	var fenced atomic.Bool
	var writers, started sync.WaitGroup
	for id := range 4 {
		started.Add(1)
		writers.Go(func() {
			start := sync.OnceFunc(started.Done)
			defer start()
			for version := event.Offset(1); ; version++ {
				late := fenced.Load()
				if err := write(t, g, version, Order(id, "7", "old")); err != nil || late {
					wantRefused(t, "write", err, sink.TermError{Term: 1, Stored: 2})
					return
				}
				start()
			}
		})
	}
	started.Wait()
	err := fence(t, now, 2)
	fenced.Store(true)
	writers.Wait()
	must(t, err)
}
