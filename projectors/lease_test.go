package projectors

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
)

// duty is the stored term of a view.
type duty struct{ term atomic.Uint64 }

// take returns the lease of a new holder.
func (d *duty) take() *testLease {
	l := &testLease{duty: d}
	l.term.Store(d.term.Add(1))
	return l
}

// testLease implements Lease.
type testLease struct {
	duty *duty
	term atomic.Uint64
	// unaware makes Confirm succeed after a take-over, as it does in a process that is paused after each Confirm.
	unaware bool
}

func (l *testLease) Term() uint64 { return l.term.Load() }

func (l *testLease) Confirm(context.Context) error {
	if !l.unaware && l.duty.term.Load() != l.Term() {
		return journal.ErrFenced
	}
	return nil
}

func (l *testLease) Raise(_ context.Context, above uint64) error {
	if !l.duty.term.CompareAndSwap(l.Term(), above+1) {
		return journal.ErrFenced
	}
	l.term.Store(above + 1)
	return nil
}

func (l *testLease) configure(c *Config) { c.Lease = l }

// termSink is a memory with a term.
type termSink struct {
	*memory
	fencing sync.RWMutex
	stored  uint64
}

func (s *termSink) storedTerm() uint64 {
	s.fencing.RLock()
	defer s.fencing.RUnlock()
	return s.stored
}

// termStore is the store that one process has of a termSink.
type termStore struct {
	*termSink
	term atomic.Uint64
}

func (s *termStore) UseTerm(term uint64) { s.term.Store(term) }

func (s *termStore) Fence(context.Context) error {
	if err := s.do("fence", func() error { return nil }); err != nil {
		return err
	}
	s.fencing.Lock()
	defer s.fencing.Unlock()
	if term := s.term.Load(); term < s.stored {
		return &sink.TermError{Term: term, Stored: s.stored}
	}
	s.stored = s.term.Load()
	return nil
}

func (s *termStore) under(term uint64, change func() error) error {
	s.fencing.RLock()
	defer s.fencing.RUnlock()
	if term < s.stored {
		return &sink.TermError{Term: term, Stored: s.stored}
	}
	return change()
}

func (s *termStore) Create(ctx context.Context, info sink.Info) (g sink.Generation, err error) {
	err = s.under(s.term.Load(), func() (err error) {
		g, err = s.memory.Create(ctx, info)
		return err
	})
	return termGeneration{g, s, s.term.Load()}, err
}

func (s *termStore) Open(ctx context.Context, number int) (sink.Generation, error) {
	g, err := s.memory.Open(ctx, number)
	return termGeneration{g, s, s.term.Load()}, err
}

func (s *termStore) Promote(ctx context.Context, number int) error {
	return s.under(s.term.Load(), func() error { return s.memory.Promote(ctx, number) })
}

func (s *termStore) Retire(ctx context.Context, number int) error {
	return s.under(s.term.Load(), func() error { return s.memory.Retire(ctx, number) })
}

type termGeneration struct {
	sink.Generation
	store *termStore
	term  uint64
}

func (g termGeneration) Write(ctx context.Context, version event.Offset, docs []views.Document) (failures []sink.Failure, err error) {
	err = g.store.under(g.term, func() (err error) {
		failures, err = g.Generation.Write(ctx, version, docs)
		return err
	})
	return failures, err
}

func (g termGeneration) Checkpoint(ctx context.Context) (cp sink.Checkpoint, found bool, err error) {
	err = g.store.under(g.term, func() (err error) {
		cp, found, err = g.Generation.Checkpoint(ctx)
		return err
	})
	return cp, found, err
}

func (g termGeneration) SaveCheckpoint(ctx context.Context, cp sink.Checkpoint) error {
	return g.store.under(g.term, func() error { return g.Generation.SaveCheckpoint(ctx, cp) })
}

// serveUntilFenced runs Serve until the test ends. The result blocks until Serve has returned.
func serveUntilFenced(t *testing.T, r *Runner) (ended func() error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	result := make(chan error, 1)
	go func() { result <- r.Serve(ctx) }()
	ended = sync.OnceValue(func() error { return <-result })
	t.Cleanup(func() {
		cancel()
		_ = ended()
	})
	return ended
}

// alarms counts the warnings and errors of a log.
type alarms struct {
	slog.Handler
	count *atomic.Int32
}

func (alarms) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }
func (a alarms) WithAttrs([]slog.Attr) slog.Handler             { return a }
func (a alarms) Handle(context.Context, slog.Record) error {
	a.count.Add(1)
	return nil
}

func TestReplacedHolderEndsQuietly(t *testing.T) {
	view := compile(t, orderView)
	for name, unaware := range map[string]bool{"refused by the lease": false, "refused by the sink": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, store, d := newSource(t, view), &termSink{memory: newMemory()}, &duty{}
			var logged atomic.Int32
			s.log = slog.New(alarms{slog.DiscardHandler, &logged})
			lease := d.take()
			lease.unaware = unaware
			old := s.runner(view, &termStore{termSink: store}, lease.configure, func(c *Config) { c.RetryFatal = true })
			ended := serveUntilFenced(t, old)
			s.reach(old, s.commit(insert(orders, "1", "1", "new")))

			check(t, sink.Fence(t.Context(), &termStore{termSink: store}, d.take()))
			lsn := s.commit(insert(orders, "2", "1", "new"))
			if err := ended(); !errors.Is(err, journal.ErrFenced) {
				t.Fatalf("Serve: %v", err)
			}
			status, circuit := old.Status(), old.projector.cfg.Circuit.Status()
			if status.Parked > 0 || status.LSN >= lsn || circuit.Failures > 0 || logged.Load() > 0 || store.document("2") != "" {
				t.Errorf("status %+v, circuit %+v, %d warnings, document %q", status, circuit, logged.Load(), store.document("2"))
			}
			if d.term.Load() != 2 || store.storedTerm() != 2 {
				t.Errorf("the replaced holder has raised the term to %d, the sink has %d", d.term.Load(), store.storedTerm())
			}

			lease.term.Store(d.term.Add(1)) // the view returns to the same runner
			serveUntilFenced(t, old)
			s.reach(old, lsn)
			wantDocuments(t, store.memory, s.documents(view))
			if _, numbers := store.held(); len(numbers) != 1 || numbers[0] != 1 {
				t.Errorf("generations %v", numbers)
			}
		})
	}
}

// The former holder promotes a generation at the last moment. A holder that had read the sink before would write to one
// that readers no longer see.
func TestHolderFencesBeforeItReads(t *testing.T) {
	view := compile(t, orderView)
	s, sink, d := newSource(t, view), &termSink{memory: newMemory()}, &duty{}
	lease := d.take()
	lease.unaware = true
	old := s.runner(view, &termStore{termSink: sink}, lease.configure)
	stop := s.run(old)
	s.reach(old, s.commit(insert(orders, "1", "1", "new")))
	var rebuilt atomic.Bool
	sink.script(func(operation string) error {
		if operation == "fence" && !rebuilt.Swap(true) {
			if err := old.Rebuild(t.Context(), nil); err != nil {
				t.Error(err)
			}
			_ = stop()
		}
		return nil
	}, nil)
	now := s.runner(view, &termStore{termSink: sink}, d.take().configure)
	s.run(now)
	eventually(t, "the new holder runs", func() bool { return now.Status().State == StateRunning })
	s.reach(now, s.commit(insert(orders, "2", "1", "new")))
	wantDocuments(t, sink.memory, s.documents(view))
}

func TestTermIsRaisedAboveTheSink(t *testing.T) {
	view := compile(t, orderView)
	s, sink, d := newSource(t, view), &termSink{memory: newMemory(), stored: 40}, &duty{}
	r := s.runner(view, &termStore{termSink: sink}, d.take().configure)
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	sink.fencing.Lock()
	sink.stored = 70 // as in a copy of the sink from an earlier cluster
	sink.fencing.Unlock()
	s.reach(r, s.commit(insert(orders, "2", "1", "new")))
	wantDocuments(t, sink.memory, s.documents(view))
	if d.term.Load() != 71 || sink.storedTerm() != 71 || r.Status().Generation != 1 {
		t.Errorf("the duty has term %d, the sink %d; generation %d", d.term.Load(), sink.storedTerm(), r.Status().Generation)
	}
}

func TestViewOfAnotherDeploymentIsNotFenced(t *testing.T) {
	view := compile(t, orderView)
	s, store, d := newSource(t, view), &termSink{memory: newMemory(), stored: 5}, &duty{}
	_, err := store.Create(t.Context(), sink.Info{Number: 1, Deployment: "other"})
	check(t, errors.Join(err, store.Promote(t.Context(), 1)))
	r := s.runner(view, &termStore{termSink: store}, d.take().configure, func(c *Config) { c.Deployments = []string{"own"} })
	if err := r.Run(t.Context()); !errors.Is(err, ErrForeign) || store.storedTerm() != 5 {
		t.Fatalf("Run: %v; the sink has term %d", err, store.storedTerm())
	}
	serveUntilFenced(t, r)
	eventually(t, "a rebuild takes the view", func() bool { return r.Rebuild(t.Context(), nil) == nil })
	if store.storedTerm() != 6 {
		t.Errorf("the sink has term %d", store.storedTerm())
	}
}

// On a follower, another process writes the journal.
func TestHolderDoesNotAskTheJournal(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	lsn := s.commit(insert(orders, "1", "1", "new"))
	s.replace()
	r := s.runner(view, sink, (&duty{}).take().configure)
	s.run(r)
	s.reach(r, lsn)
	wantDocuments(t, sink, s.documents(view))
}

// A sink that has lost a write may still get a late request, or go back to a state with more writes.
func TestNewTermAfterALoss(t *testing.T) {
	view := compile(t, orderView)
	s, store, d := newSource(t, view), &termSink{memory: newMemory()}, &duty{}
	r := s.runner(view, &termStore{termSink: store}, d.take().configure)
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	var lost atomic.Bool
	store.script(func(operation string) error {
		if operation == "write" && !lost.Swap(true) {
			return sink.ErrLost
		}
		return nil
	}, nil)
	s.reach(r, s.commit(insert(orders, "2", "1", "new")))
	wantDocuments(t, store.memory, s.documents(view))
	if store.storedTerm() != 2 || r.Status().Generation != 1 {
		t.Errorf("the sink has term %d; generation %d", store.storedTerm(), r.Status().Generation)
	}
}

// unsharedLease is the lease of a daemon whose state is in local folders.
type unsharedLease struct{ *testLease }

func (unsharedLease) Unshared() bool { return true }

// Only the sink shows such a daemon that it was replaced. It takes the view back only on request.
func TestUnsharedLeaseYieldsToAHigherTerm(t *testing.T) {
	view := compile(t, orderView)
	s, store := newSource(t, view), &termSink{memory: newMemory(), stored: 40}
	r := s.runner(view, &termStore{termSink: store}, func(c *Config) { c.Lease = unsharedLease{(&duty{}).take()} })
	serveUntilFenced(t, r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	check(t, sink.Fence(t.Context(), &termStore{termSink: store}, (&duty{}).take()))
	successor := store.storedTerm()
	lsn := s.commit(insert(orders, "2", "1", "new"))
	eventually(t, "the runner stops", func() bool { return r.Status().State == StateStopped && r.Status().Error != "" })
	if store.storedTerm() != successor || store.document("2") != "" {
		t.Errorf("the sink has term %d, want %d; document %q", store.storedTerm(), successor, store.document("2"))
	}
	check(t, r.Rebuild(t.Context(), nil))
	s.reach(r, lsn)
	wantDocuments(t, store.memory, s.documents(view))
}

// After a start-over, the new state gives the same terms again. A late request of the old daemon has such a term.
func TestTermOfAnotherStateIsNotUsedAgain(t *testing.T) {
	view, store := compile(t, orderView), &termSink{memory: newMemory()}
	for _, want := range []uint64{1, 2} {
		s := newSource(t, view)
		r := s.runner(view, &termStore{termSink: store}, (&duty{}).take().configure)
		stop := s.run(r)
		s.reach(r, s.commit(insert(orders, "1", "1", "new")))
		if _ = stop(); store.storedTerm() != want {
			t.Errorf("the sink has term %d, want %d", store.storedTerm(), want)
		}
	}
}

// The sink returns to a state from before the definition was changed. Its documents must not answer a token.
func TestEarlierDefinitionIsNotFollowedAfterALoss(t *testing.T) {
	before, after := compile(t, orderView), compile(t, strings.Replace(orderView, "draft", "hidden", 1))
	s, store := newSource(t, before, after), newMemory()
	r := s.runner(before, store, func(c *Config) {
		c.Compile = func(context.Context, sink.Info) (Definition, error) {
			return Definition{View: before, Store: store}, nil
		}
	})
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "hidden")))
	check(t, r.Redefine(t.Context(), Definition{View: after, Store: store}, nil))
	var lost atomic.Bool
	store.script(func(operation string) error {
		if operation == "write" && !lost.Swap(true) {
			return errors.Join(store.Promote(t.Context(), 1), sink.ErrLost)
		}
		return nil
	}, nil)
	s.reach(r, s.commit(insert(orders, "2", "1", "new")))
	wantDocuments(t, store, s.documents(after))
}
