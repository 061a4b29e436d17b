package projectors

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/views"
)

// awaitWaiting returns the generation that waits for its switch, once it has a position.
func awaitWaiting(t *testing.T, r *Runner, lsn pglogrepl.LSN) (w *Waiting) {
	t.Helper()
	eventually(t, "a generation that waits", func() bool {
		if build := r.Status().Build; build != nil {
			w = build.Waiting
		}
		return w != nil && w.LSN >= lsn
	})
	return w
}

// preparing runs Prepare beside a live generation with two orders.
type preparing struct {
	*source
	sink         *memory
	runner       *Runner
	old, changed *views.View
	cancel       context.CancelFunc
	result       chan error
}

func startPreparing(t *testing.T, changed string) *preparing {
	p := &preparing{sink: newMemory(), old: compile(t, orderView), changed: compile(t, changed), result: make(chan error, 1)}
	p.source = newSource(t, p.old, p.changed)
	p.runner = p.source.runner(p.old, p.sink)
	p.run(p.runner)
	p.reach(p.runner, p.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new"), insert(orders, "2", "1", "paid")))
	var ctx context.Context
	ctx, p.cancel = context.WithCancel(t.Context())
	go func() { p.result <- p.runner.Prepare(ctx, Definition{View: p.changed, Store: p.sink}, nil) }()
	awaitWaiting(t, p.runner, 0)
	return p
}

func (p *preparing) wantGenerations(t *testing.T, live int, all ...int) {
	t.Helper()
	if _, numbers := p.sink.held(); p.runner.Status().Generation != live || !slices.Equal(slices.Sorted(slices.Values(numbers)), all) {
		t.Errorf("generation %d of %v is live, want %d of %v", p.runner.Status().Generation, numbers, live, all)
	}
}

func TestRedefineAdoptsPreparedGeneration(t *testing.T) {
	p := startPreparing(t, changedOrderView)
	at := p.commit(update(orders, "1", "1", "shipped"))
	p.reach(p.runner, at)
	awaitWaiting(t, p.runner, at)
	wantDocuments(t, p.sink, p.documents(p.old))
	check(t, p.runner.Redefine(t.Context(), Definition{View: p.changed, Store: p.sink}, nil))
	check(t, <-p.result)
	wantDocuments(t, p.sink, p.documents(p.changed))
	p.wantGenerations(t, 2, 1, 2)
}

func TestPreparedGenerationGivesWay(t *testing.T) {
	p := startPreparing(t, changedOrderView)
	check(t, p.runner.Rebuild(t.Context(), nil))
	awaitWaiting(t, p.runner, 0)
	p.wantGenerations(t, 2, 1, 2, 3)
	check(t, p.runner.Retire(t.Context(), nil))
	awaitWaiting(t, p.runner, 0)
	p.wantGenerations(t, 2, 2, 3)
	p.cancel()
	if err := <-p.result; !errors.Is(err, context.Canceled) {
		t.Errorf("Prepare has returned %v", err)
	}
	p.wantGenerations(t, 2, 2)
	wantDocuments(t, p.sink, p.documents(p.old))
}

// A backfill may correct the rows that a prepared definition cannot compose.
func TestPreparedGenerationOutlastsDeadLetters(t *testing.T) {
	p := startPreparing(t, "view: order\nfrom: public.orders\nfields: {n: {cel: '1 / (size(row.status) - 3)'}}\nsearch: {}\n")
	if w := awaitWaiting(t, p.runner, 0); !isRefusal(w.Refusal) {
		t.Errorf("the refusal is %v", w.Refusal)
	}
	if w := awaitWaiting(t, p.runner, p.commit(update(orders, "1", "1", "shipped"))); w.Refusal != nil {
		t.Errorf("after the correction, the refusal is %v", w.Refusal)
	}
	p.commit(update(orders, "2", "1", "new"))
	eventually(t, "the refusal", func() bool { return len(p.runner.Status().Warnings) > 0 })
	if err := p.runner.Redefine(t.Context(), Definition{View: p.changed, Store: p.sink}, nil); !isRefusal(err) || !isRefusal(<-p.result) {
		t.Errorf("Redefine has returned %v", err)
	}
	p.wantGenerations(t, 1, 1)
}

func TestFirstGenerationWaitsForItsSwitch(t *testing.T) {
	v := compile(t, orderView)
	s, sink := newSource(t, v), newMemory()
	var open atomic.Bool
	var changed broadcast.Signal
	r := s.runner(v, sink, func(cfg *Config) {
		cfg.Switch = func(*views.View) (bool, <-chan struct{}) {
			next := changed.Next()
			return open.Load(), next
		}
	})
	s.run(r)
	at := s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new"))
	if awaitWaiting(t, r, at); r.Status().Generation != 0 {
		t.Fatal("it is live")
	}
	open.Store(true)
	changed.Notify()
	s.reach(r, at)
	wantDocuments(t, sink, s.documents(v))
}
