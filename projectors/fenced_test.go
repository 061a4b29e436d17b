package projectors

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
)

// replace simulates that another process appends to the journal, and so replaces this one.
func (s *source) replace() {
	s.t.Helper()
	check(s.t, s.engine.Append(context.Background(), s.journal.Head().Offset.Sequence()+1, []byte("someone else")))
}

// watched returns a function that lists the operations that change which generations exist or which one is live.
func watched(sink *memory) func() []string {
	var mu sync.Mutex
	var made []string
	sink.script(func(operation string) error {
		mu.Lock()
		defer mu.Unlock()
		if slices.Contains([]string{"create", "promote", "retire"}, operation) {
			made = append(made, operation)
		}
		return nil
	}, nil)
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(made)
	}
}

// A replaced process neither creates, promotes nor removes generations, whatever it finds in the sink. To this process,
// the generations of its successor look like damage.
func TestReplacedProcessChangesNoGeneration(t *testing.T) {
	for _, c := range []struct {
		name  string
		found func(t *testing.T, sink *memory)
	}{
		{"no live one", func(_ *testing.T, sink *memory) { sink.live = 0 }},
		{"nothing", func(_ *testing.T, sink *memory) { sink.live, sink.generations = 0, map[int]*memoryGeneration{} }},
		{"one that is being built", func(t *testing.T, store *memory) {
			_, err := store.Create(t.Context(), sink.Info{Number: 2, Hash: "of the successor", Epoch: "1", Created: time.Now()})
			check(t, err)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			view := compile(t, orderView)
			s, store := newSource(t, view), newMemory()
			d := &duty{}
			lease := d.take()
			r := s.runner(view, store, lease.configure)
			stop := s.run(r)
			s.reach(r, s.commit(insert(orders, "1", "1", "new")))
			_ = stop()
			c.found(t, store)
			made := watched(store)
			d.take()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // ends a runner that does not notice that it was replaced
			defer cancel()
			err := s.runner(view, store, lease.configure).Run(ctx)
			if !errors.Is(err, journal.ErrFenced) || sink.Class(err) != sink.Fatal {
				t.Errorf("Run: %v", err)
			}
			if got := made(); len(got) > 0 {
				t.Errorf("it did: %v", got)
			}
		})
	}
}

func TestFillOfAReplacedProcess(t *testing.T) {
	view := compile(t, orderView)
	for name, when := range map[string]string{"in time": "never", "before it begins": "create", "before it promotes": "promote"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, store := newSource(t, view), newMemory()
			s.commit(insert(orders, "1", "1", "new"), insert(orders, "2", "1", "new"))
			snapshot, err := s.mirror.Snapshot(t.Context())
			check(t, err)
			defer func() { check(t, snapshot.Close()) }()
			made, d := watched(store), &duty{}
			lease := d.take()
			if when == "create" {
				d.take()
			}
			store.mu.Lock()
			store.after = func(operation string) error {
				if when == "promote" && operation == "save" {
					d.take()
				}
				return nil
			}
			store.mu.Unlock()
			filled, err := Fill(t.Context(), Config{Name: "order.memory", Sink: "memory", Epoch: "1", Lease: lease}, view, store, snapshot,
				sink.Checkpoint{JournalID: s.journal.Identity()}, s.journal, s.letters, slog.New(slog.DiscardHandler), nil)
			want := map[string][]string{"never": {"create", "promote"}, "create": nil, "promote": {"create"}}[when]
			if got := made(); !slices.Equal(got, want) {
				t.Errorf("it did %v, want %v", got, want)
			}
			if when == "never" {
				if err != nil || filled.Documents != 2 {
					t.Errorf("filled %+v, %v", filled, err)
				}
				wantDocuments(t, store, s.documents(view))
				return
			}
			if !errors.Is(err, journal.ErrFenced) || sink.Class(err) != sink.Fatal || store.live != 0 {
				t.Errorf("Fill: %v; live is %d", err, store.live)
			}
		})
	}
}
