package projectors_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

// death sets the operation at which a process is killed. No later operation on the sink is done. The operation itself
// is not done either or, if after is set, done but not answered.
type death struct {
	at    int64 // the operation on the sink; 0 is never
	after bool  // it is done, and not answered
	calls atomic.Int64
}

func (d *death) do(operation func() error) error {
	n := d.calls.Add(1)
	if d.at != 0 && (n > d.at || n == d.at && !d.after) {
		return sink.Fatalf("", "the process was killed")
	}
	err := operation()
	if d.at != 0 && n >= d.at {
		return sink.Fatalf("", "the process was killed")
	}
	return err
}

// mortal is the store of a process that will be killed.
type mortal struct {
	sink.Store
	death *atomic.Pointer[death]
}

type mortalGeneration struct {
	sink.Generation
	death *atomic.Pointer[death]
}

func (m mortal) do(operation func() error) error { return m.death.Load().do(operation) }

func (m mortal) generation(open func() (sink.Generation, error)) (g sink.Generation, err error) {
	err = m.do(func() (err error) {
		g, err = open()
		return err
	})
	return mortalGeneration{g, m.death}, err
}

func (m mortal) Generations(ctx context.Context) (infos []sink.Info, err error) {
	err = m.do(func() (err error) {
		infos, err = m.Store.Generations(ctx)
		return err
	})
	return infos, err
}

func (m mortal) Create(ctx context.Context, info sink.Info) (sink.Generation, error) {
	return m.generation(func() (sink.Generation, error) { return m.Store.Create(ctx, info) })
}

func (m mortal) Open(ctx context.Context, number int) (sink.Generation, error) {
	return m.generation(func() (sink.Generation, error) { return m.Store.Open(ctx, number) })
}

func (m mortal) Promote(ctx context.Context, number int) error {
	return m.do(func() error { return m.Store.Promote(ctx, number) })
}

func (m mortal) Retire(ctx context.Context, number int) error {
	return m.do(func() error { return m.Store.Retire(ctx, number) })
}

func (g mortalGeneration) do(operation func() error) error { return g.death.Load().do(operation) }

func (g mortalGeneration) Write(ctx context.Context, version event.Offset, docs []views.Document) (failures []sink.Failure, err error) {
	err = g.do(func() (err error) {
		failures, err = g.Generation.Write(ctx, version, docs)
		return err
	})
	return failures, err
}

func (g mortalGeneration) Checkpoint(ctx context.Context) (cp sink.Checkpoint, found bool, err error) {
	err = g.do(func() (err error) {
		cp, found, err = g.Generation.Checkpoint(ctx)
		return err
	})
	return cp, found, err
}

func (g mortalGeneration) SaveCheckpoint(ctx context.Context, cp sink.Checkpoint) error {
	return g.do(func() error { return g.Generation.SaveCheckpoint(ctx, cp) })
}

// redefined returns a store of the same view with another definition.
func redefined(s sink.Store, v *views.View) sink.Store {
	switch s := s.(type) {
	case *search.Store:
		return s.Redefined(v)
	case *cache.Store:
		return s.Redefined(v)
	}
	panic("unknown store")
}

// killed is a view in one sink. Its process is killed repeatedly while the view is redefined.
type killed struct {
	*swap
	sink string
	home func(*views.View) sink.Store // returns the store that a new process would open
	get  func(ctx context.Context, s sink.Store, id string) (string, error)
	left map[bool]int // how often the live generation after a kill had the new definition, or not
}

// TestKilledWhileAViewIsRedefined kills at each operation on Redis, and at some on Elasticsearch.
func TestKilledWhileAViewIsRedefined(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for _, store := range []string{"cache", "search"} {
		t.Run(store, func(t *testing.T) {
			k := &killed{swap: newSwap(t), sink: store, left: map[bool]int{}}
			step := func() int64 { return 1 }
			if store == "cache" {
				client := k.cacheClient
				k.home = func(v *views.View) sink.Store { return client.Store(v) }
				k.get = func(ctx context.Context, s sink.Store, id string) (string, error) {
					doc, _, err := s.(*cache.Store).Get(ctx, id)
					return string(doc.Body), err
				}
			} else {
				client := k.searchClient
				k.home = func(v *views.View) sink.Store { return client.Store(v) }
				k.get = func(ctx context.Context, s sink.Store, id string) (string, error) {
					hit, _, err := s.(*search.Store).Get(ctx, id)
					return string(hit.Source), err
				}
				step = func() int64 { return 2 + random.Int64N(4) }
			}
			for i := range 5 {
				k.source.AddOrder(fmt.Sprint(i), "1", "s-0")
			}
			now, at := 0, int64(1)
			for over := false; !over; at += step() {
				if at > 100 {
					t.Fatal("no redefinition without a crash")
				}
				over = k.kill(t, now, &death{at: at, after: random.IntN(2) == 0})
				now = 1 - now
			}
			t.Logf("killed at up to %d operations; of the new definition was what was left live: %v", at, k.left)
			if len(k.left) < 2 {
				t.Errorf("all crashes left generations of the same definition live: %v", k.left)
			}
		})
	}
}

// runner returns the runner of a new process.
func (k *killed) runner(v *views.View, store sink.Store, wrap func(sink.Store) sink.Store) *projectors.Runner {
	return k.source.Runner(v, wrap(store), func(c *projectors.Config) {
		c.Name, c.Workers, c.PieceDocuments = "order."+k.sink, 1, 3
		c.Compile = func(_ context.Context, built sink.Info) (projectors.Definition, error) {
			old := projectors.Compile(k.t, built.Definition)
			return projectors.Definition{View: old, Store: wrap(redefined(store, old))}, nil
		}
	})
}

// kill kills a process while it redefines the view, and checks that another one can continue. It reports whether the
// redefinition was finished before.
func (k *killed) kill(t *testing.T, now int, d *death) (over bool) {
	ctx := t.Context()
	old, next := k.views[now], k.views[1-now]
	dies := &atomic.Pointer[death]{}
	dies.Store(&death{})
	wrap := func(s sink.Store) sink.Store { return mortal{s, dies} }
	store := k.home(old)
	r := k.runner(old, store, wrap)
	stop := k.source.Run(r)
	promised := fmt.Sprintf("s-%d-%t-%d", d.at, d.after, now)
	k.source.Reach(r, k.source.PutOrder("3", "1", promised))
	devstack.Eventually(t, time.Minute, func() error {
		if !projectors.Following(r) {
			return fmt.Errorf("not following: %+v", r.Status())
		}
		return nil
	})
	dies.Store(d)
	k.source.PutOrder("4", "1", promised)
	err := projectors.RedefineUntilStopped(t, r, projectors.Definition{View: next, Store: wrap(redefined(store, next))})
	over = err == nil && d.calls.Load() < d.at
	_ = stop()

	// Readers see complete documents.
	body, err := k.get(ctx, k.home(old), "3")
	if err != nil || !strings.Contains(body, promised) {
		t.Errorf("killed at operation %d (after %t): readers see %s, promised was %s: %v", d.at, d.after, body, promised, err)
	}
	k.left[k.live(ctx, t, next, 3).Hash == next.Hash()]++
	again := k.runner(next, k.home(next), func(s sink.Store) sink.Store { return s })
	stop = k.source.Run(again)
	projectors.RedefineIfOutdated(t, again)
	k.source.Reach(again, k.source.PutOrder("2", "1", promised))
	devstack.Eventually(t, time.Minute, func() error {
		if s := again.Status(); s.Pending != "" || again.Definition().View.Hash() != next.Hash() {
			return fmt.Errorf("pending: %q; %+v", s.Pending, s)
		}
		return nil
	})
	k.source.Reach(again, k.source.PutOrder("1", "1", promised))
	live := k.live(ctx, t, next, 4)                    // the sink may have created a generation for the killed process later
	devstack.Eventually(t, time.Minute, func() error { // the retirement comes after the promotion
		infos, err := k.home(next).Generations(ctx)
		if err == nil && len(infos) > 2 {
			err = fmt.Errorf("killed at operation %d: generations %+v, want the live one and the one before", d.at, infos)
		}
		return err
	})
	if live.Hash != next.Hash() {
		t.Errorf("killed at operation %d: %+v is live", d.at, live)
	}
	for id, want := range map[string]string{"0": "s-0", "1": promised, "2": promised, "3": promised, "4": promised} {
		body, err := k.get(ctx, k.home(next), id)
		if err != nil || !strings.Contains(body, fmt.Sprintf(`"status":%q`, want)) || strings.Contains(body, `"customer"`) != (now == 0) {
			t.Errorf("killed at operation %d: order %s is %s, want %s: %v", d.at, id, body, want, err)
		}
	}
	devstack.Eventually(t, time.Minute, func() error {
		if claims := k.source.Claims(); !slices.Equal(claims, []string{fmt.Sprintf("order.%s-g%d", k.sink, live.Number)}) {
			return fmt.Errorf("killed at operation %d: claims on the journal %v, live is %d", d.at, claims, live.Number)
		}
		return nil
	})
	_ = stop()
	return over
}

// live returns the live generation. It fails the test if there is not exactly one, or more than most generations.
func (k *killed) live(ctx context.Context, t *testing.T, v *views.View, most int) sink.Info {
	t.Helper()
	infos, err := k.home(v).Generations(ctx)
	k.must(err)
	var live []sink.Info
	for _, info := range infos {
		if info.Live {
			live = append(live, info)
		}
		if info.Definition == "" && info.Hash != "" {
			t.Errorf("generation %d has no definition", info.Number)
		}
	}
	if len(live) != 1 || len(infos) > most {
		t.Fatalf("generations: %+v", infos)
	}
	return live[0]
}
