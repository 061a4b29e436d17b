package cache

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func fenced(t *testing.T, s *Store, term uint64) *Store {
	t.Helper()
	s.UseTerm(term)
	must(t, s.Fence(t.Context()))
	return s
}

func reopened(t *testing.T, s *Store) *generation {
	t.Helper()
	g, err := s.Open(t.Context(), 1)
	must(t, err)
	_, _, err = g.Checkpoint(t.Context())
	must(t, err)
	return g.(*generation)
}

func TestReplacedReaderWritesNothing(t *testing.T) {
	c := testClient(t, nil)
	old, _ := liveStore(t, c, orders)
	g := reopened(t, fenced(t, old, 1))
	mustWrite(t, g, 1, order("1", "7", "", `"cached"`), order("2", "7", "", `"cached"`))
	expire(t, g, "1")
	expire(t, g, "2")
	fenced(t, c.Store(orders), 2)
	before := dump(t, c)
	src := &source{offset: 5, documents: map[string]views.Document{"1": order("1", "7", "", `"composed"`)}}
	reader := NewReader(old, src.compose)
	if _, err := reader.Lookup(t.Context(), byCustomer, "7", "", 10); !errors.Is(err, query.ErrUnavailable) {
		t.Errorf("a read that relies on the old term: %v", err)
	}
	old.Leave()
	page, err := reader.Lookup(t.Context(), byCustomer, "7", "", 10)
	if err != nil || len(page.Documents) != 1 {
		t.Errorf("page %+v, %v", page, err)
	}
	for key, value := range dump(t, c) {
		if before[key] != value {
			t.Errorf("key %s has changed", key)
		}
	}
}

func TestNewHolderFillsNothingFromAnOlderMirror(t *testing.T) {
	c := testClient(t, nil)
	_, g := liveStore(t, c, orders)
	mustWrite(t, g, 9, order("1", "7", "", `"new"`))
	must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 9}))
	expire(t, g, "1")
	now := fenced(t, c.Store(orders), 2)
	reopened(t, now)
	for _, c := range []struct {
		mirror event.Offset
		want   State
	}{{8, Missing}, {9, Found}} {
		src := &source{offset: c.mirror, documents: map[string]views.Document{"1": order("1", "7", "", `"composed"`)}}
		_, err := NewReader(now, src.compose).Get(t.Context(), "1")
		must(t, err)
		if _, state, err := now.Get(t.Context(), "1"); err != nil || state != c.want {
			t.Errorf("mirror at %d: the document is %s, %v", c.mirror, state, err)
		}
	}
}

func TestFenceAfterLostData(t *testing.T) {
	c, ctx := testClient(t, nil), t.Context()
	old, _ := liveStore(t, c, orders)
	stale := reopened(t, fenced(t, old, 1))
	backup := dump(t, c)
	now := fenced(t, c.Store(orders), 2)
	g := reopened(t, now)

	restore(t, c, backup)
	if _, err := g.Write(ctx, 1, []views.Document{gone("1")}); !errors.Is(err, sink.ErrLost) {
		t.Errorf("write after the term went back: %v", err)
	}
	mustWrite(t, reopened(t, fenced(t, now, 2)), 1, gone("1"))
	if _, err := stale.Write(ctx, 2, []views.Document{gone("2")}); !errors.Is(err, journal.ErrFenced) {
		t.Errorf("write of the older term: %v", err)
	}

	restore(t, c, nil)
	for _, s := range []*Store{old, now} {
		if _, err := s.Create(ctx, sink.Info{Number: 1}); !errors.Is(err, sink.ErrLost) {
			t.Errorf("create in an empty Redis, before a fence: %v", err)
		}
	}
	must(t, commandsOf(c).Set(ctx, now.termKey(), "2:1", 0).Err())
	if err := now.Fence(ctx); sink.Class(err) != sink.Fatal || !strings.Contains(err.Error(), "reads format 1") {
		t.Errorf("newer format: %v", err)
	}
	must(t, c.DeleteGenerations(ctx, now.view, nil))
	if keys := allKeys(t, c); len(keys) > 0 {
		t.Errorf("keys are left: %q", keys)
	}
}
