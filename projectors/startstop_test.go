package projectors

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/testplan"
)

// A runner is started and stopped at random moments while it builds, follows, is rebuilt and replays. No goroutine
// remains, and in the end all documents are correct.
func TestRunnerIsStartedAndStoppedAtRandomMoments(t *testing.T) {
	seed := testplan.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	view := compile(t, customerView)
	s, store := newSource(t, view), newMemory()
	var calls atomic.Uint64
	store.script(func(string) error {
		if rand.New(rand.NewPCG(seed, calls.Add(1))).IntN(20) == 0 {
			return sink.Unanswered(errDead)
		}
		return nil
	}, nil)
	s.commit(insert(customers, "1", "Ada"), insert(customers, "2", "Bob"))
	r := s.runner(view, store, func(c *Config) {
		c.PieceDocuments, c.Workers, c.RetryFatal = 2, 3, true
		c.Backoff.Min, c.Backoff.Max = time.Microsecond, time.Millisecond
	})
	for i := range 80 {
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = r.Serve(ctx) })
		switch random.IntN(4) {
		case 0:
			running.Go(func() { _ = r.Rebuild(ctx, nil) })
		case 1:
			running.Go(func() { _ = r.Refresh(ctx, []string{"1"}) })
		}
		s.commit(insert(orders, fmt.Sprint(i), fmt.Sprint(1+i%2), "new"))
		<-time.After(time.Duration(random.IntN(4000)) * time.Microsecond)
		cancel()
		running.Wait()
		if st := r.Status(); st.State != StateStopped {
			t.Fatalf("stopped, and %s", st.State)
		}
		if m := r.projector.cfg.Memory.Status(); m.Documents+m.Batches+m.Waiting != 0 {
			t.Fatalf("stopped, and holds %+v", m)
		}
	}
	store.script(nil, nil)
	s.run(r)
	s.reach(r, s.commit(insert(unrelated, "1")))
	wantDocuments(t, store, s.documents(view))
}

// Setting the wall clock back must not stop checkpoints, because their interval is measured by the monotonic clock.
func TestClockSetBackHoldsNoCheckpointBack(t *testing.T) {
	view := compile(t, orderView)
	s, store := newSource(t, view), newMemory()
	r := s.runner(view, store)
	g, err := store.Create(t.Context(), sink.Info{Number: 1})
	check(t, err)
	saved := newSaver(r.projector, g, sink.Checkpoint{}, func(sink.Checkpoint) {})
	saved.offer(sink.Checkpoint{Offset: 1}, 1, true)
	check(t, saved.save(t.Context()))
	for name, at := range map[string]time.Time{"last checkpoint": saved.at} {
		if !strings.Contains(at.String(), " m=") {
			t.Errorf("%s: %v is of the wall clock", name, at)
		}
	}
	if cp, _, err := g.Checkpoint(t.Context()); err != nil || strings.Contains(cp.Time.String(), " m=") {
		t.Errorf("checkpoint %+v: %v", cp, err)
	}
}
