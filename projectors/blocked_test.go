package projectors

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
)

var errReader = fmt.Errorf("%w: process 42", sink.ErrBlocked)

// block makes one kind of operation return ErrBlocked.
func block(sink *memory, operation string) {
	sink.script(func(now string) error {
		if now == operation {
			return errReader
		}
		return nil
	}, nil)
}

func awaitBlocker(t *testing.T, r *Runner) {
	t.Helper()
	eventually(t, "the status names the blocker", func() bool { return strings.Contains(r.Status().Error, "process 42") })
	if s := r.projector.cfg.Circuit.Status(); s.Opened != 0 {
		t.Errorf("circuit: %+v", s)
	}
}

func TestLiveGenerationStaysCurrentWhileAPromotionIsBlocked(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink)
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	following(t, r)
	for _, c := range []struct {
		change func(context.Context, Progress) error
		cancel bool
		live   int
	}{{r.Rebuild, true, 1}, {r.Rebuild, false, 2}, {r.Rollback, true, 2}, {r.Rollback, false, 1}} {
		block(sink, "promote")
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- c.change(ctx, nil) }()
		awaitBlocker(t, r)
		for i := range 10 {
			s.reach(r, s.commit(update(orders, "1", "1", fmt.Sprint("paid ", i))))
			wantDocuments(t, sink, s.documents(view))
		}
		var want error
		if c.cancel {
			cancel()
			want = context.Canceled
		} else {
			sink.script(nil, nil)
		}
		if err := <-done; !errors.Is(err, want) || r.Status().Generation != c.live {
			t.Fatalf("%v, want generation %d: %+v", err, c.live, r.Status())
		}
		cancel()
		wantDocuments(t, sink, s.documents(view))
	}
}

// The first attempt has promoted the generation without an answer, so the old one must not be followed any longer.
func TestBlockedRepetitionOfAPromotionThatSucceeded(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink)
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	following(t, r)
	sink.mu.Lock()
	sink.after = func(operation string) error {
		if operation != "promote" {
			return nil
		}
		block(sink, "promote")
		return errDead
	}
	sink.mu.Unlock()
	check(t, r.Rebuild(t.Context(), nil))
	s.reach(r, s.commit(update(orders, "1", "1", "paid")))
	wantDocuments(t, sink, s.documents(view))
}

// Neither a rebuild nor a start waits for the removal of an old generation. It is removed when that is possible.
func TestBlockedRemovalDelaysNothing(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	keepNone := func(c *Config) { c.KeepGenerations = -1 }
	r := s.runner(view, sink, keepNone)
	stop := s.run(r)
	following(t, r)
	block(sink, "retire")
	check(t, r.Rebuild(t.Context(), nil))
	awaitBlocker(t, r)
	_ = stop()
	r = s.runner(view, sink, keepNone)
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	awaitBlocker(t, r)
	sink.script(nil, nil)
	eventually(t, "the removal", func() bool {
		_, numbers := sink.held()
		return len(numbers) == 1
	})
}
