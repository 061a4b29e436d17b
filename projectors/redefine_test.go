package projectors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// compiling configures a runner that can compile the stored definitions of generations.
func compiling(store sink.Store) func(*Config) {
	return func(cfg *Config) {
		cfg.Compile = func(_ context.Context, built sink.Info) (Definition, error) {
			defs, err := views.Parse("stored", []byte(built.Definition))
			if err != nil {
				return Definition{}, err
			}
			list, err := views.Compile(defs, catalog)
			if err != nil {
				return Definition{}, err
			}
			return Definition{View: list[0], Store: store}, nil
		}
	}
}

// redefineIfOutdated does what the daemon does after a start: it builds the configured definition if the runner reports
// that the live generation has another one.
func redefineIfOutdated(t testing.TB, r *Runner) {
	t.Helper()
	eventually(t, "the sink was asked", func() bool {
		state := r.Status().State
		return state == StateRunning || state == StatePending
	})
	if r.Outdated() {
		check(t, r.Redefine(t.Context(), r.Configured(), nil))
	}
}

// redefineUntilStopped calls Redefine, and cancels it when the runner has stopped.
func redefineUntilStopped(t testing.TB, r *Runner, d Definition) (err error) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- r.Redefine(ctx, d, nil) }()
	eventually(t, "the end of the redefinition", func() bool { return len(done) > 0 || r.Status().State == StateStopped })
	cancel()
	return <-done
}

// gate blocks one kind of operation on a sink until it is opened.
type gate struct {
	reached, open chan struct{}
	once          sync.Once
}

// hold returns a closed gate for an operation.
func hold(sink *memory, operation string) *gate {
	g := &gate{reached: make(chan struct{}), open: make(chan struct{})}
	sink.script(func(now string) error {
		if now == operation {
			g.once.Do(func() { close(g.reached) })
			<-g.open
		}
		return nil
	}, nil)
	return g
}

// The live generation is followed by its own definition while the new one is built, up to the promotion.
func TestRedefine(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, sink := newSource(t, old, changed), newMemory()
	promoted := make(chan Definition, 2)
	r := s.runner(old, sink, func(cfg *Config) { cfg.Serving = func(d Definition) { promoted <- d } })
	s.run(r)
	s.reach(r, s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new"), insert(orders, "2", "1", "draft")))
	following(t, r)

	creating := hold(sink, "create")
	redefined := make(chan error, 1)
	go func() { redefined <- r.Redefine(context.Background(), Definition{View: changed, Store: sink}, nil) }()
	<-creating.reached
	for i := range 10 {
		s.reach(r, s.commit(update(orders, "1", "1", fmt.Sprint("paid ", i)), update(customers, "1", fmt.Sprint("Ada ", i))))
		wantDocuments(t, sink, s.documents(old))
	}
	if err := r.Redefine(context.Background(), Definition{View: changed, Store: sink}, nil); !errors.Is(err, ErrRebuilding) {
		t.Errorf("a second one: %v", err)
	}
	if len(promoted) > 0 || r.Definition().View != old {
		t.Error("promoted before it was built")
	}
	close(creating.open)
	check(t, <-redefined)
	if len(promoted) != 1 || (<-promoted).View != changed {
		t.Error("Serving was not called once, with the new definition")
	}
	wantDocuments(t, sink, s.documents(changed))
	s.reach(r, s.commit(update(orders, "1", "1", "shipped"), insert(orders, "3", "1", "draft")))
	wantDocuments(t, sink, s.documents(changed))
	status := r.Status()
	if status.Generation != 2 || status.Pending != "" || !status.Generations[1].Current || status.Generations[0].Current {
		t.Errorf("status: %+v", status)
	}
	// A definition that is already live is adopted without a build, and the next build uses it.
	check(t, r.Redefine(context.Background(), Definition{View: compile(t, changedOrderView), Store: sink}, nil))
	if got := r.Status().Generation; got != 2 {
		t.Errorf("generation %d was built of the same definition", got)
	}
	check(t, r.Rebuild(context.Background(), nil))
	if live, _ := sink.held(); live.info.Hash != changed.Hash() || live.info.Number != 3 || live.info.Definition != changed.Stored() {
		t.Errorf("rebuilt: %+v", live.info)
	}
}

func TestRedefineThatFailsChangesNothing(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, store := newSource(t, old, changed), newMemory()
	r := s.runner(old, store, func(cfg *Config) { cfg.Serving = func(Definition) { t.Error("promoted") } })
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	following(t, r)
	store.script(func(operation string) error {
		if operation == "create" {
			return sink.Fatalf("mend the mapping", "no such type")
		}
		return nil
	}, nil)
	err := r.Redefine(context.Background(), Definition{View: changed, Store: store}, nil)
	if sink.Class(err) != sink.Fatal {
		t.Fatalf("Redefine: %v", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	store.script(nil, nil)
	if err := r.Redefine(ctx, Definition{View: changed, Store: store}, nil); !errors.Is(err, context.Canceled) {
		t.Fatalf("Redefine: %v", err)
	}
	s.reach(r, s.commit(insert(orders, "2", "1", "new")))
	wantDocuments(t, store, s.documents(old))
	check(t, r.Rebuild(context.Background(), nil))
	wantDocuments(t, store, s.documents(old))
	if got := r.Status(); got.Pending != "" || got.Generation == 1 {
		t.Errorf("status: %+v", got)
	}
}

// If the sink has promoted a generation but its answer was lost, the runner uses the definition of the documents that
// readers see.
func TestRedefinitionWhoseAnswerIsLost(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, store := newSource(t, old, changed), newMemory()
	promoted := make(chan struct{}, 2)
	r := s.runner(old, store, func(cfg *Config) { cfg.Serving = func(Definition) { promoted <- struct{}{} } })
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	following(t, r)
	store.mu.Lock()
	store.after = func(operation string) error {
		if operation == "promote" {
			return sink.Fatalf("", "the answer was no JSON")
		}
		return nil
	}
	store.mu.Unlock()
	err := r.Redefine(context.Background(), Definition{View: changed, Store: store}, nil)
	if sink.Class(err) != sink.Fatal {
		t.Errorf("no error of the promotion: %v", err)
	}
	store.mu.Lock()
	store.after = nil
	store.mu.Unlock()
	<-promoted
	s.reach(r, s.commit(insert(orders, "2", "1", "draft")))
	wantDocuments(t, store, s.documents(changed))
	if got := r.Status(); got.Pending != "" || got.Generation != 2 {
		t.Errorf("status: %+v", got)
	}
}

// A view's file changed while the runner did not run.
func TestChangedDefinitionIsBuiltWhileTheOldOneIsFollowed(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, sink := newSource(t, old, changed), newMemory()
	r := s.runner(old, sink, compiling(sink))
	stop := s.run(r)
	s.reach(r, s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new")))
	_ = stop()

	creating := hold(sink, "create")
	serving := make(chan *views.View, 4)
	r = s.runner(changed, sink, compiling(sink), func(cfg *Config) { cfg.Serving = func(d Definition) { serving <- d.View } })
	stop = s.run(r)
	eventually(t, "outdated", r.Outdated)
	redefined := make(chan error, 1)
	go func() { redefined <- r.Redefine(t.Context(), r.Configured(), nil) }()
	<-creating.reached
	if got := (<-serving).Hash(); got != old.Hash() {
		t.Error("readers were not sent to the old definition")
	}
	s.reach(r, s.commit(update(customers, "1", "Bob"), insert(orders, "2", "1", "draft")))
	wantDocuments(t, sink, s.documents(old))
	if got := r.Status(); got.State != StateRunning || !strings.Contains(got.Pending, "is being built") || got.Generation != 1 {
		t.Errorf("status: %+v", got)
	}
	close(creating.open)
	if got := <-serving; got != changed {
		t.Error("readers were not sent to the new definition")
	}
	s.reach(r, s.commit(insert(orders, "3", "1", "draft")))
	check(t, <-redefined)
	if got := r.Status().Pending; got != "" || r.Outdated() {
		t.Errorf("still outdated: %q", got)
	}
	wantDocuments(t, sink, s.documents(changed))

	// Roll back and forward again: the old generation is followed by its own definition.
	following(t, r)
	check(t, r.Rollback(context.Background(), nil))
	if got := (<-serving).Hash(); got != old.Hash() {
		t.Error("readers were not sent back to the old definition")
	}
	s.reach(r, s.commit(update(customers, "1", "Eve"), update(orders, "1", "1", "paid")))
	wantDocuments(t, sink, s.documents(old))
	if got := r.Status().Pending; !strings.Contains(got, "sent back from generation 2") || r.Outdated() {
		t.Errorf("pending: %q", got)
	}
	_ = stop()
	// A restart alone does not return to the new definition.
	r = s.runner(changed, sink, compiling(sink))
	s.run(r)
	s.reach(r, s.commit(update(orders, "1", "1", "shipped")))
	following(t, r)
	wantDocuments(t, sink, s.documents(old))
	if got := r.Status().Pending; !strings.Contains(got, "sent back from generation 2") || r.Outdated() {
		t.Errorf("pending: %q", got)
	}
	check(t, r.Rollback(context.Background(), nil))
	s.reach(r, s.commit(update(orders, "1", "1", "gone")))
	wantDocuments(t, sink, s.documents(changed))
	if got := r.Status(); got.Pending != "" || got.Generation != 2 {
		t.Errorf("status: %+v", got)
	}
}

func TestChangedDefinitionWaitsForARebuild(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, sink := newSource(t, old, changed), newMemory()
	r := s.runner(old, sink, compiling(sink))
	stop := s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	_ = stop()
	r = s.runner(changed, sink, compiling(sink))
	s.run(r)
	for i := range 20 {
		s.reach(r, s.commit(update(orders, "1", "1", fmt.Sprint("paid ", i))))
	}
	following(t, r)
	wantDocuments(t, sink, s.documents(old))
	if got := r.Status(); got.Pending != "definition changed: rebuild order builds it" || got.Generation != 1 {
		t.Errorf("status: %+v", got)
	}
	check(t, r.Rebuild(context.Background(), nil))
	s.reach(r, s.commit(insert(orders, "2", "1", "draft")))
	wantDocuments(t, sink, s.documents(changed))
	if got := r.Status(); got.Pending != "" || got.Generation != 2 {
		t.Errorf("status: %+v", got)
	}
}

// After a fatal error the configured definition is not built again and again, and Status has the error.
func TestChangedDefinitionThatCannotBeBuilt(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, store := newSource(t, old, changed), newMemory()
	r := s.runner(old, store)
	stop := s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	_ = stop()
	store.script(func(operation string) error {
		if operation == "create" {
			return sink.Fatalf("mend the mapping", "no such type")
		}
		return nil
	}, nil)
	r = s.runner(changed, store, compiling(store))
	redefined := make(chan error, 1)
	go func() { redefined <- r.Redefine(t.Context(), r.Configured(), nil) }() // it waits for the runner
	s.run(r)
	if err := <-redefined; sink.Class(err) != sink.Fatal {
		t.Fatalf("Redefine: %v", err)
	}
	eventually(t, "running", func() bool { return r.Status().State == StateRunning })
	if got := r.Status(); r.Outdated() || !strings.Contains(got.Pending, "no such type") {
		t.Errorf("outdated: %t, status: %+v", r.Outdated(), got)
	}
}

// A runner without an updater builds for Redefine in its own goroutine. It gives the build up when the caller leaves or
// the definition no longer fits, and then takes the next request.
func TestRedefineWithoutAnUpdaterEnds(t *testing.T) {
	for _, want := range []error{context.Canceled, views.ErrMisfit} {
		old, changed := compile(t, orderView), compile(t, changedOrderView)
		s, store := newSource(t, old, changed), newMemory()
		r := s.runner(old, store)
		stop := s.run(r)
		s.reach(r, s.commit(insert(orders, "1", "1", "new")))
		_ = stop()
		ctx, cancel := context.WithCancel(t.Context())
		store.script(func(operation string) error {
			switch {
			case operation != "create":
				return nil
			case errors.Is(want, context.Canceled):
				cancel()
				return errDead // the runner would try again for ever
			}
			return sink.Fatalf("", "%w", want)
		}, nil)
		r = s.runner(changed, store)
		s.run(r)
		if err := r.Redefine(ctx, r.Configured(), nil); !errors.Is(err, want) {
			t.Errorf("Redefine: %v, want %v", err, want)
		}
		cancel()
		eventually(t, "pending again", func() bool { return r.Status().State == StatePending })
		wantDocuments(t, store, s.documents(old))
		store.script(nil, nil)
		check(t, r.Redefine(t.Context(), r.Configured(), nil))
		wantDocuments(t, store, s.documents(changed))
	}
}

// An updater that cannot read the next change ends at once, and each build beside it ends with it.
func TestRedefineReplacesADefinitionThatDoesNotFit(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, store := newSource(t, old, changed), newMemory()
	r := s.runner(old, store)
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	store.script(func(operation string) error {
		if live, replaced := r.projector.mailbox.watch(); operation == "create" && live.ctx != nil {
			<-replaced // a real build takes longer than the updater lasts
		}
		return nil
	}, func(d views.Document) error {
		if strings.Contains(string(d.Body), `"status"`) {
			return sink.Fatalf("", "%w", views.ErrMisfit)
		}
		return nil
	})
	paid := s.commit(update(orders, "1", "1", "paid"))
	eventually(t, "the new definition", func() bool { return r.Redefine(t.Context(), Definition{View: changed, Store: store}, nil) == nil })
	s.reach(r, paid)
	wantDocuments(t, store, s.documents(changed))
}

// A rebuild that was repeated for ever would keep the next definition from being built.
func TestRebuildOfAPausedViewEnds(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, store := newSource(t, old, changed), newMemory()
	s.commit(insert(orders, "1", "1", "new"))
	store.script(func(operation string) error {
		if operation == "create" {
			return sink.Fatalf("", "%w", views.ErrMisfit)
		}
		return nil
	}, nil)
	r := s.runner(old, store)
	r.Pause([]string{"a column is gone"}, "")
	s.run(r)
	eventually(t, "a failed rebuild", func() bool { return errors.Is(r.Rebuild(t.Context(), nil), views.ErrMisfit) })
	store.script(nil, nil)
	check(t, r.Redefine(t.Context(), Definition{View: changed, Store: store}, nil))
	wantDocuments(t, store, s.documents(changed))
}

// The live generation's definition can no longer be compiled: it is served, but not updated.
func TestDefinitionThatIsGone(t *testing.T) {
	gone := func(cfg *Config) {
		cfg.Compile = func(context.Context, sink.Info) (Definition, error) {
			return Definition{}, errors.New(`column "status" is gone`)
		}
	}
	for _, c := range []struct {
		name, reason string
		adjust       func(*Config)
		text         bool
	}{
		{"a column is gone", "is gone", gone, true},
		{"a table has changed", "has changed", func(cfg *Config) {
			cfg.Compile = func(context.Context, sink.Info) (Definition, error) {
				return Definition{View: compile(t, customerView), Store: newMemory()}, nil
			}
		}, true},
		{"an older version made it", "does not hold", func(*Config) {}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			old, changed := compile(t, orderView), compile(t, changedOrderView)
			s, sink := newSource(t, old, changed), newMemory()
			r := s.runner(old, sink)
			stop := s.run(r)
			s.reach(r, s.commit(insert(orders, "1", "1", "new")))
			_ = stop()
			before := s.documents(old)
			if !c.text {
				sink.generations[1].info.Definition = ""
			}
			r = s.runner(changed, sink, c.adjust)
			stop = s.run(r)
			token := s.commit(update(orders, "1", "1", "paid"), insert(orders, "2", "1", "new"))
			eventually(t, "pending", func() bool { return r.Status().State == StatePending })
			if got := r.Status().Pending; !strings.Contains(got, "rebuild order builds it") || !strings.Contains(got, c.reason) {
				t.Errorf("pending: %q", got)
			}
			wantDocuments(t, sink, before)
			if mark, _ := r.Watermark(); mark.LSN >= token || mark.LSN == 0 {
				t.Errorf("watermark %v", mark)
			}
			if err := r.Rollback(context.Background(), nil); !errors.Is(err, ErrNoRollback) {
				t.Errorf("Rollback: %v", err)
			}
			eventually(t, "a rebuild", func() bool {
				err := r.Rebuild(context.Background(), nil)
				if err != nil && !errors.Is(err, ErrNotRunning) {
					t.Fatal(err)
				}
				return err == nil
			})
			s.reach(r, token)
			wantDocuments(t, sink, s.documents(changed))
			if got := r.Status().Pending; got != "" {
				t.Errorf("pending: %q", got)
			}
			_ = stop()
			// The daemon builds it without a request.
			sink.generations[2].info.Hash = "of another"
			r = s.runner(changed, sink, c.adjust)
			s.run(r)
			redefineIfOutdated(t, r)
			s.reach(r, s.commit(insert(orders, "3", "1", "new")))
			wantDocuments(t, sink, s.documents(changed))
			if got := r.Status(); got.Pending != "" || got.Generation != 3 {
				t.Errorf("status: %+v", got)
			}
		})
	}
}

// A replay ends with errReplaced if the view is redefined meanwhile, because its keys belong to another table. The
// redefinition has written all documents.
func TestRedefineDuringAReplay(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, strings.Replace(customerView, "view: customer", "view: order", 1))
	s, sink := newSource(t, old, changed), newMemory()
	r := s.runner(old, sink)
	s.run(r)
	first := s.journal.Head().Offset
	s.reach(r, s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new")))
	following(t, r)
	p := &replay{set: r.generations, def: r.generations.served.Load()}
	key, _ := orders.AppendKey(nil, insert(orders, "1", "1", "new").after)
	check(t, p.add(t.Context(), key))
	check(t, r.Redefine(context.Background(), Definition{View: changed, Store: sink}, nil))
	if err := p.flush(t.Context()); !errors.Is(err, errReplaced) {
		t.Errorf("flush: %v", err)
	}
	_, err := r.Replay(t.Context(), ReplayRange{From: first + 1}, nil)
	check(t, err)
	wantDocuments(t, sink, s.documents(changed))
}

// A runner is killed at every operation on its sink in turn while its view is redefined. Readers always see one whole
// generation that shows everything up to the watermark. The next run has the new definition from its configuration, and
// makes a generation of it live.
func TestCrashAtEveryOperationOfARedefinition(t *testing.T) {
	for _, after := range []bool{false, true} {
		t.Run(fmt.Sprintf("after=%v", after), func(t *testing.T) { crashWhileRedefining(t, after) })
	}
}

func crashWhileRedefining(t *testing.T, after bool) {
	now, next := compile(t, orderView), compile(t, changedOrderView)
	s, sink := newSource(t, now, next), newMemory()
	small := func(c *Config) { c.PieceDocuments, c.Workers = 2, 1 }
	rows := []string{"1", "2", "3", "4"}
	for _, id := range rows {
		s.commit(insert(orders, id, "1", "00000"))
	}
	left := map[string]int{}
	for i := int64(1); ; i++ {
		if i > 200 {
			t.Fatal("no redefinition without a crash")
		}
		r := s.runner(now, sink, small, compiling(sink))
		stop := s.run(r)
		promised := fmt.Sprintf("%05d", i)
		for _, id := range rows {
			s.commit(update(orders, id, "1", promised))
		}
		s.reach(r, pglsn(s.lsn.Load()))
		following(t, r)
		c := &crash{at: i, after: after}
		c.script(sink)
		s.commit(update(orders, "2", "1", promised+" and more"))
		err := redefineUntilStopped(t, r, Definition{View: next, Store: sink})
		needed := c.calls.Load()
		_ = stop()
		sink.mu.Lock()
		sink.before, sink.after = nil, nil
		sink.mu.Unlock()
		live, _ := sink.held()
		left[live.info.Hash]++
		for _, id := range rows {
			if got := sink.document(id); !strings.Contains(got, promised) {
				t.Fatalf("crash at operation %d: readers of generation %d see %q, promised was %s", i, live.info.Number, got, promised)
			}
		}
		again := s.runner(next, sink, small, compiling(sink))
		stop = s.run(again)
		s.reach(again, s.commit(insert(unrelated, fmt.Sprint(i)))) // the watermark reaches it with either generation
		redefineIfOutdated(t, again)
		eventually(t, "nothing is pending", func() bool { return again.Definition().View.Hash() == next.Hash() && again.Status().Pending == "" })
		s.reach(again, s.commit(update(orders, "3", "1", promised+" and more")))
		wantDocuments(t, sink, s.documents(next))
		var numbers []int
		eventually(t, "generations that are not kept are retired", func() bool {
			live, numbers = sink.held()
			return len(numbers) == 2
		})
		if live.info.Hash != next.Hash() || !slices.Contains(numbers, live.info.Number) {
			t.Errorf("crash at operation %d: generations %v, live is %+v", i, numbers, live.info)
		}
		eventually(t, "claims of other generations are released", func() bool {
			for name := range s.journal.Stats(context.Background()).Readers {
				if name != fmt.Sprintf("order.memory-g%d", live.info.Number) {
					return false
				}
			}
			return true
		})
		_ = stop()
		now, next = next, now
		if err == nil && needed < i {
			break
		}
	}
	if len(left) < 2 {
		t.Errorf("all crashes left generations of the same definition live: %v", left)
	}
}
