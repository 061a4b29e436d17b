package projectors

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
)

func TestRollbackUnderWrites(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	s.commit(insert(customers, "1", "Ada"))
	for i := range 200 {
		s.commit(insert(orders, fmt.Sprint(i), "1", "new"))
	}
	r := s.runner(view, sink)
	s.run(r)
	s.reach(r, pglsn(s.lsn.Load()))
	following(t, r)
	check(t, r.Rebuild(context.Background(), nil))
	for i := range 100 { // changes that the older generation must catch up with
		s.commit(update(orders, fmt.Sprint(i), "1", fmt.Sprint("between ", i)))
	}
	s.commit(remove(orders, "199"))
	// A second rollback returns to the newer generation.
	for _, want := range []int{1, 2} {
		done := make(chan error, 1)
		var progress [][2]int64
		go func() {
			done <- r.Rollback(context.Background(), func(d, total int64) { progress = append(progress, [2]int64{d, total}) })
		}()
		for i := 0; ; i++ {
			token := s.commit(update(orders, fmt.Sprint(i%199), "1", fmt.Sprint("status ", want, i)))
			s.reach(r, token)
			if got := sink.document(fmt.Sprint(i % 199)); !strings.Contains(got, fmt.Sprint("status ", want, i)) {
				t.Fatalf("stale after its token: %s", got)
			}
			select {
			case err := <-done:
				check(t, err)
			default:
				continue
			}
			break
		}
		s.reach(r, pglsn(s.lsn.Load()))
		wantDocuments(t, sink, s.documents(view))
		if _, numbers := sink.held(); !slices.Equal(numbers, []int{1, 2}) || r.Status().Generation != want {
			t.Errorf("generations %v, live %d, want %d", numbers, r.Status().Generation, want)
		}
		if n := len(progress); n < 2 || progress[0][0] != 0 || progress[n-1][0] > progress[n-1][1] || progress[n-1][0] == 0 {
			t.Errorf("progress: %v", progress)
		}
		for name := range s.journal.Stats(context.Background()).Readers {
			if name != fmt.Sprintf("order.memory-g%d", want) {
				t.Errorf("%s still holds the journal", name)
			}
		}
	}
	// The live generation's checkpoint is saved a little after its watermark moves.
	eventually(t, "the live generation's checkpoint", func() bool {
		statuses := r.Status().Generations
		return len(statuses) == 2 && statuses[0].Offset <= statuses[1].Offset
	})
	statuses := r.Status().Generations
	if len(statuses) != 2 || statuses[0].Live || !statuses[1].Live || statuses[0].Refusal != "" || !statuses[0].Current ||
		statuses[0].Offset == 0 || statuses[0].Offset > statuses[1].Offset {
		t.Errorf("generations: %+v", statuses)
	}
}

// A generation that readers were sent back from is newer than the live one, but not half built.
func TestRollbackSurvivesARestart(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink)
	stop := s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	following(t, r)
	check(t, r.Rebuild(context.Background(), nil))
	check(t, r.Rollback(context.Background(), nil))
	_ = stop()
	token := s.commit(insert(orders, "2", "1", "new"))
	r = s.runner(view, sink)
	stop = s.run(r)
	s.reach(r, token)
	wantDocuments(t, sink, s.documents(view))
	if _, numbers := sink.held(); !slices.Equal(numbers, []int{1, 2}) || r.Status().Generation != 1 {
		t.Fatalf("generations %v, live %d", numbers, r.Status().Generation)
	}
	check(t, r.Rollback(context.Background(), nil))
	wantDocuments(t, sink, s.documents(view))
	if got := r.Status().Generation; got != 2 {
		t.Errorf("live %d, want 2", got)
	}
	check(t, r.Rollback(context.Background(), nil))
	// After a rebuild, the generation that was live last is kept.
	following(t, r)
	check(t, r.Rebuild(context.Background(), nil))
	if _, numbers := sink.held(); !slices.Equal(numbers, []int{1, 3}) {
		t.Errorf("generations %v", numbers)
	}
	_ = stop()
}

func TestRollbackIsRefused(t *testing.T) {
	big := strings.Repeat("x", 64<<10)
	for _, c := range []struct {
		name, view, want string
		keep             int
		between          func(*source, *memory)
	}{
		{"nothing is kept", orderView, "keep_generations", -1, func(*source, *memory) {}},
		{"another definition", changedOrderView, "another definition", 1, func(*source, *memory) {}},
		{"journal trimmed", orderView, "the journal begins at batch", 1, func(s *source, _ *memory) {
			for i := 0; s.journal.First() < 40; i++ {
				s.commit(insert(unrelated, fmt.Sprint(i, big)), update(orders, "1", "1", fmt.Sprint(i)))
			}
		}},
		{"half built", orderView, "never live", 1, func(_ *source, m *memory) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.generations[1].checkpoint.Served = false
		}},
		{"no checkpoint", orderView, "no checkpoint", 1, func(_ *source, m *memory) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.generations[1].checkpoint = nil
		}},
		{"another journal", orderView, "journal", 1, func(_ *source, m *memory) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.generations[1].checkpoint.JournalID = "other"
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			view, now := compile(t, orderView), compile(t, c.view)
			s, sink := newEmptySource(t, journal.Config{Retention: journal.Retention{Size: 1 << 20}}, view, now), newMemory()
			for _, schema := range catalog {
				s.load(schema)
			}
			keep := func(cfg *Config) { cfg.KeepGenerations = c.keep }
			r := s.runner(view, sink, keep)
			stop := s.run(r)
			s.reach(r, s.commit(insert(orders, "1", "1", "new")))
			if c.view != orderView {
				_ = stop()
				r = s.runner(now, sink, keep)
				s.run(r)
				redefineIfOutdated(t, r)
				eventually(t, "built by the other definition", func() bool { return r.Status().State == StateRunning })
			} else {
				following(t, r)
				check(t, r.Rebuild(context.Background(), nil))
			}
			c.between(s, sink)
			s.reach(r, s.commit(update(orders, "1", "1", "paid")))
			following(t, r)
			err := r.Rollback(context.Background(), nil)
			if !errors.Is(err, ErrNoRollback) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("Rollback: %v, want one that says %q", err, c.want)
			}
			s.reach(r, s.commit(insert(orders, "2", "1", "new")))
			wantDocuments(t, sink, s.documents(now))
			if got := r.Status().Generation; got != 2 {
				t.Errorf("live %d", got)
			}
			for name := range s.journal.Stats(context.Background()).Readers {
				if name != "order.memory-g2" {
					t.Errorf("%s holds the journal", name)
				}
			}
			for _, g := range r.Status().Generations {
				if !g.Live && g.Refusal == "" {
					t.Errorf("status: %+v", g)
				}
			}
		})
	}
}

// A rollback restores the dead letters of documents that the sink refused in the older generation.
func TestRollbackBringsLettersBack(t *testing.T) {
	view := compile(t, orderView)
	s, store := newSource(t, view), newMemory()
	r := s.runner(view, store)
	stop := s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "fine"), insert(orders, "2", "1", "fine")))
	store.script(nil, func(d views.Document) error {
		if strings.Contains(string(d.Body), "poison") {
			return sink.Permanentf("refused")
		}
		return nil
	})
	s.reach(r, s.commit(update(orders, "1", "1", "poison"), update(orders, "2", "1", "poison")))
	store.script(nil, nil)
	following(t, r)
	check(t, r.Rebuild(context.Background(), nil))
	if got := r.Status().Parked; got != 0 {
		t.Fatalf("%d letters of the new generation", got)
	}
	s.reach(r, s.commit(update(orders, "2", "1", "healed")))
	_ = stop()
	r = s.runner(view, store)
	s.run(r)
	s.reach(r, s.commit(insert(unrelated, "1")))
	following(t, r)
	if err := r.Rollback(context.Background(), nil); !isRefusal(err) {
		t.Fatalf("a rollback to a generation that has withdrawn a document: %v", err)
	}
	check(t, r.Rollback(AllowMissing(context.Background()), nil))
	if letter := onlyLetter(t, s, r); letter.DocumentID != "1" || letter.Generation != 1 {
		t.Errorf("letter: %+v", letter)
	}
	if got := store.document("1"); got != "" {
		t.Errorf("document: %s", got)
	}
	s.reach(r, s.commit(update(orders, "1", "1", "healed")))
	if got := r.Status().Parked; got != 0 {
		t.Errorf("%d letters", got)
	}
	wantDocuments(t, store, s.documents(view))
	check(t, r.Rollback(context.Background(), nil))
	following(t, r)
	check(t, r.Rebuild(context.Background(), nil)) // removes the first generation
	if got := s.letters.Count("order.memory-g1"); got != 0 {
		t.Errorf("%d letters of a retired generation", got)
	}
}

// A rollback starts a stopped runner again if only the live generation is broken.
func TestRollbackRevivesAStoppedRunner(t *testing.T) {
	view := compile(t, orderView)
	s, store := newSource(t, view), newMemory()
	r := s.runner(view, store)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- r.Serve(ctx) }()
	defer func() {
		cancel()
		<-ended
	}()
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	following(t, r)
	check(t, r.Rebuild(context.Background(), nil))
	store.script(func(operation string) error {
		if operation == "write" {
			return sink.Fatalf("rebuild the view", "index is read-only")
		}
		return nil
	}, nil)
	token := s.commit(insert(orders, "2", "1", "new"))
	eventually(t, "stopped", func() bool { return r.Status().State == StateStopped })
	store.script(nil, nil)
	eventually(t, "a rollback", func() bool { return r.Rollback(context.Background(), nil) == nil })
	s.reach(r, token)
	wantDocuments(t, store, s.documents(view))
	if got := r.Status().Generation; got != 1 {
		t.Errorf("live %d", got)
	}
}

// following waits until the runner follows its generation. The watermark can move a moment before that.
func following(t *testing.T, r *Runner) {
	t.Helper()
	eventually(t, "running", func() bool {
		live := r.projector.mailbox.stage.Load()
		return live.ctx != nil
	})
}

// changes has the two ways to send readers to another generation.
var changes = map[string]func(*Runner, context.Context) error{
	"rebuild":  func(r *Runner, ctx context.Context) error { return r.Rebuild(ctx, nil) },
	"rollback": func(r *Runner, ctx context.Context) error { return r.Rollback(ctx, nil) },
}

// If the sink has promoted a generation but its answer was lost, the runner follows the generation that readers see.
func TestPromotionWhoseAnswerIsLost(t *testing.T) {
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			view := compile(t, orderView)
			s, store := newSource(t, view), newMemory()
			r := s.runner(view, store)
			s.run(r)
			s.reach(r, s.commit(insert(orders, "1", "1", "new")))
			following(t, r)
			check(t, r.Rebuild(context.Background(), nil))
			store.mu.Lock()
			store.after = func(operation string) error {
				if operation == "promote" {
					return sink.Fatalf("", "the answer was no JSON")
				}
				return nil
			}
			store.mu.Unlock()
			if err := change(r, context.Background()); sink.Class(err) != sink.Fatal {
				t.Errorf("no error of the promotion: %v", err)
			}
			store.mu.Lock()
			store.after = nil
			live := store.live
			store.mu.Unlock()
			s.reach(r, s.commit(insert(orders, "2", "1", "new")))
			wantDocuments(t, store, s.documents(view))
			if r.Status().Generation != live || live == 2 {
				t.Errorf("live is %d, followed is %d", live, r.Status().Generation)
			}
		})
	}
}

// A runner is killed at every operation on its sink in turn while it changes generations. Readers always see a whole
// generation that shows everything up to the watermark. The next run continues with the generation that readers see.
func TestCrashAtEveryOperationOfAChange(t *testing.T) {
	for name, change := range changes {
		for _, after := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s after=%v", name, after), func(t *testing.T) { crashWhileChanging(t, change, after) })
		}
	}
}

func crashWhileChanging(t *testing.T, change func(*Runner, context.Context) error, after bool) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	small := func(c *Config) { c.PieceDocuments, c.Workers = 2, 1 }
	rows := []string{"1", "2", "3", "4"}
	for _, id := range rows {
		s.commit(insert(orders, id, "1", "00000"))
	}
	r := s.runner(view, sink, small)
	stop := s.run(r)
	s.reach(r, pglsn(s.lsn.Load()))
	following(t, r)
	check(t, r.Rebuild(t.Context(), nil))
	_ = stop()
	crashes := map[int]int{} // by the number of the generation that was live after the crash
	for i := int64(1); ; i++ {
		if i > 200 {
			t.Fatal("no change without a crash")
		}
		r := s.runner(view, sink, small)
		stop := s.run(r)
		following(t, r)
		promised := fmt.Sprintf("%05d", i)
		for _, id := range rows {
			s.commit(update(orders, id, "1", promised))
		}
		s.reach(r, pglsn(s.lsn.Load()))
		c := &crash{at: i, after: after}
		c.script(sink)
		s.commit(update(orders, "2", "1", promised+" and more"))
		err := change(r, t.Context())
		needed := c.calls.Load()
		_ = stop()
		sink.mu.Lock()
		sink.before, sink.after = nil, nil
		left := sink.live
		sink.mu.Unlock()
		crashes[left]++
		for _, id := range rows {
			if got := sink.document(id); !strings.Contains(got, promised) {
				t.Fatalf("crash at operation %d: readers of generation %d see %q, promised was %s", i, left, got, promised)
			}
		}
		again := s.runner(view, sink, small)
		stop = s.run(again)
		s.reach(again, s.commit(insert(unrelated, fmt.Sprint(i))))
		wantDocuments(t, sink, s.documents(view))
		_, numbers := sink.held()
		if got := again.Status().Generation; got != left {
			t.Fatalf("crash at operation %d: generation %d was live, %d is after the restart", i, left, got)
		}
		back := 0
		for _, g := range again.Status().Generations {
			if !g.Live && g.Refusal == "" {
				back++
			}
			if !slices.Contains(numbers, g.Number) || !g.Live && g.Refusal != "" {
				t.Errorf("crash at operation %d: %+v of %v", i, g, numbers)
			}
		}
		if back != 1 || len(numbers) != 2 {
			t.Errorf("crash at operation %d: generations %v, %d to go back to", i, numbers, back)
		}
		_ = stop()
		if err == nil && needed < i {
			break
		}
	}
	t.Logf("live after a crash: %v", crashes)
	if len(slices.Collect(maps.Keys(crashes))) < 2 {
		t.Errorf("all crashes left the same generation live: %v", crashes)
	}
}
