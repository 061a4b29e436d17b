package reads

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views/query"
)

// contextSearcher hands over the context of each search.
type contextSearcher struct {
	apitest.Searcher
	contexts chan context.Context
}

func (s *contextSearcher) Search(ctx context.Context, _ query.Query) (*query.Result, error) {
	s.contexts <- ctx
	return &query.Result{}, nil
}

// A sink learns who searches, so a caller that uses up its part of the share leaves the rest to others.
func TestEachCallerHasItsPartOfTheSearches(t *testing.T) {
	sink := &contextSearcher{contexts: make(chan context.Context, 1)}
	w := newRuledWorld(t, func(w *ruledWorld) *View {
		v := inMemory(w)
		v.Search = &SearchSink{Projector: w, Documents: sink}
		return v
	}, nil)
	share := query.NewShare(6)
	var hold func(context.Context) int // starts searches until one would wait, and counts them
	hold = func(ctx context.Context) (running int) {
		_ = share.Run(ctx, func(context.Context) error { running = 1 + hold(ctx); return nil })
		return running
	}
	contextOf := func(caller string) context.Context {
		w.as(caller, "/search").want(t, 200)
		ctx, cancel := context.WithCancel(<-sink.contexts)
		cancel() // so that no search waits
		return ctx
	}
	limited, reader, admin := contextOf("limited"), contextOf("reader"), contextOf("admin")
	if got := hold(limited); got != 2 {
		t.Errorf("an end user with 16 requests runs %d searches at once, want 2", got)
	}
	must(t, share.Run(reader, func(context.Context) error {
		if got := hold(admin); got != 5 {
			t.Errorf("a key runs %d searches beside one of another key, want 5", got)
		}
		return nil
	}))
}
