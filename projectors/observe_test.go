package projectors

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// replica is an Observer that copies the live generation, and checks the promises of Observer.Reached.
type replica struct {
	Observation
	t    *testing.T
	sink *memory

	mu        sync.Mutex
	documents map[string]memoryDocument
	released  map[string]string // the bodies at the last watermark that covered all writes
	watermark mirror.Progress
	highest   event.Offset
	writes    int
	reason    error
}

// observe starts a replica with the documents that the sink has. The runner must be idle.
func observe(t *testing.T, r *Runner, sink *memory) *replica {
	t.Helper()
	following(t, r)
	o := &replica{t: t, sink: sink}
	damage(sink, func(documents map[string]memoryDocument) { o.documents = maps.Clone(documents) })
	var err error
	o.Observation, err = r.Observe(o)
	check(t, err)
	t.Cleanup(o.Stop)
	return o
}

func (o *replica) Wrote(id string, body []byte, version, replaces event.Offset) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if body != nil && version < o.watermark.Offset {
		o.t.Errorf("document %s has version %s after the watermark %s", id, version, o.watermark.Offset)
	}
	o.writes++
	o.highest = max(o.highest, version)
	if old := o.documents[id]; old.version <= replaces {
		o.documents[id] = memoryDocument{version: max(version, old.version), body: append([]byte(nil), body...)}
	}
}

func (o *replica) Reached(watermark mirror.Progress) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.watermark = watermark; watermark.Offset < o.highest {
		return
	}
	o.released = map[string]string{}
	for id, d := range o.documents {
		if d.body != nil {
			o.released[id] = string(d.body)
		}
	}
}

func (o *replica) Ended(reason error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.reason != nil || reason == nil {
		o.t.Errorf("ended with %v after %v", reason, o.reason)
	}
	o.reason = reason
}

func (o *replica) state() (released map[string]string, writes int, reason error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.released, o.writes, o.reason
}

// wantSink waits until the replica has released what the sink has, which must be a number of documents.
func (o *replica) wantSink(documents int) {
	o.t.Helper()
	eventually(o.t, fmt.Sprintf("the observer has the %d documents of the sink", documents), func() bool {
		released, _, reason := o.state()
		check(o.t, reason)
		return len(released) == documents && maps.Equal(released, o.sink.documents())
	})
}

// wantEnd waits for the end of the observation.
func (o *replica) wantEnd(want error) {
	o.t.Helper()
	var reason error
	eventually(o.t, "the observation ends", func() bool {
		_, _, reason = o.state()
		return reason != nil
	})
	if !errors.Is(reason, want) {
		o.t.Fatalf("ended with %v, want %v", reason, want)
	}
}

// loseAnswers makes the sink apply writes, and then return an error, while the result is true.
func loseAnswers(sink *memory) *atomic.Bool {
	losing := &atomic.Bool{}
	losing.Store(true)
	sink.mu.Lock()
	defer sink.mu.Unlock()
	sink.after = func(operation string) error {
		if operation == "write" && losing.Load() {
			return errors.New("no answer")
		}
		return nil
	}
	return losing
}

// stallingSource is a refusingSource whose rounds stall at once.
func stallingSource(t *testing.T, definition string) *refusingSource {
	s := newRefusingSource(t, definition)
	s.stop()
	s.r = s.runner(s.view, s.sink, func(c *Config) { c.StallMax = time.Millisecond })
	s.stop = s.run(s.r)
	s.live(s.r, pglsn(s.lsn.Load()))
	return s
}

func TestObserverGetsRounds(t *testing.T) {
	for name, definition := range map[string]string{"from a snapshot": orderView, "from rows": plainOrderView} {
		t.Run(name, func(t *testing.T) {
			s := newRefusingSource(t, definition)
			o := observe(t, s.r, s.sink)
			var transactions [][]change
			for i := range 60 { // several pieces, with the same documents
				transactions = append(transactions, []change{update(orders, fmt.Sprint(i%10), "1", fmt.Sprint("step ", i))})
			}
			s.commitBatch(transactions...)
			s.reach(s.r, s.commit(remove(orders, "3"), insert(orders, "10", "1", "new"), insert(orders, "11", "1", "new")))
			o.wantSink(11)
			s.reach(s.r, s.commit(truncate(orders), insert(orders, "4", "1", "again")))
			o.wantSink(1)

			o.Stop()
			_, before, _ := o.state()
			s.reach(s.r, s.commit(remove(orders, "4")))
			if _, after, _ := o.state(); after != before || s.r.projector.observers.list.Load() != nil {
				t.Errorf("%d writes after Stop", after-before)
			}
		})
	}
}

func TestObserverGetsRepeatedWrites(t *testing.T) {
	for name, definition := range map[string]string{"from a snapshot": orderView, "from rows": plainOrderView} {
		t.Run(name, func(t *testing.T) {
			s := stallingSource(t, definition)
			o := observe(t, s.r, s.sink)
			var busy atomic.Bool
			var refusals atomic.Int32
			busy.Store(true)
			s.sink.script(nil, func(d views.Document) error {
				if d.ID == "1" && busy.Load() {
					refusals.Add(1)
					return errors.New("busy")
				}
				return nil
			})
			before := s.sink.documents()
			s.commit(ordersWith(update, 10, "partly")...)
			eventually(t, "refusals", func() bool { return refusals.Load() > 5 })
			if released, _, _ := o.state(); !maps.Equal(released, before) {
				t.Errorf("a part of a round was released: %v", released)
			}
			end := s.commit(remove(orders, "2"))
			busy.Store(false)
			s.reach(s.r, end)
			o.wantSink(9)

			losing := loseAnswers(s.sink)
			end = s.commit(remove(orders, "3"))
			eventually(t, "a write without an answer", func() bool { return s.sink.document("3") == "" })
			losing.Store(false)
			s.reach(s.r, end)
			o.wantSink(8)
		})
	}
}

func TestObserverGetsRepairs(t *testing.T) {
	for name, repair := range map[string]func(*Runner) error{
		"refresh": func(r *Runner) error { return r.Refresh(context.Background(), []string{"1", "2", "77"}) },
		"replay": func(r *Runner) error {
			_, err := r.Replay(context.Background(), ReplayRange{}, nil)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRefusingSource(t, orderView)
			s.reach(s.r, s.commit(insert(orders, "77", "1", "draft")))
			s.sink.edit("1", 0, `{"by":"hand"}`)
			s.sink.edit("2", 0, "")
			s.sink.edit("77", 0, `{"by":"hand"}`)
			o := observe(t, s.r, s.sink)
			check(t, repair(s.r))
			wantDocuments(t, s.sink, s.documents(s.view))
			o.wantSink(10) // without another event
		})
	}
}

// The repair has a lower version than the edit that it replaces.
func TestObserverGetsOverwrites(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, editedStore{sink})
	s.run(r)
	s.live(r, s.commit(insert(orders, "1", "1", "new")))
	sink.edit("1", 2, `{"by":"hand"}`)
	o := observe(t, r, sink)
	check(t, r.Refresh(t.Context(), []string{"1"}))
	wantDocuments(t, sink, s.documents(view))
	o.wantSink(1)
}

func TestObserverFollowsDeadLetters(t *testing.T) {
	s := newRefusingSource(t, orderView)
	o := observe(t, s.r, s.sink)
	s.reach(s.r, s.commit(update(orders, "0", "1", "poison"), update(orders, "9", "1", "paid")))
	o.wantSink(9)
	s.set(3, "poison")
	o.wantSink(7)
	s.refusing.Store(false)
	check(t, s.r.Redrive(t.Context(), lettersOf(t, s.source, s.r)))
	o.wantSink(10)
}

func TestObservationEndsWithItsGeneration(t *testing.T) {
	s := newRefusingSource(t, orderView)
	first := observe(t, s.r, s.sink)
	check(t, s.r.Rebuild(t.Context(), nil))
	first.wantEnd(errPromoted)
	if _, writes, _ := first.state(); writes > 0 {
		t.Errorf("the observer got %d writes of the new generation", writes)
	}
	second := observe(t, s.r, s.sink)
	s.reach(s.r, s.commit(remove(orders, "1")))
	second.wantSink(9)
	check(t, s.r.Rollback(t.Context(), nil))
	second.wantEnd(errPromoted)
	third := observe(t, s.r, s.sink)

	s.stop()
	third.wantEnd(context.Canceled)
	if _, err := s.r.Observe(third); !errors.Is(err, ErrNotRunning) {
		t.Errorf("Observe of a stopped runner: %v", err)
	}
	s.start()
	restarted := observe(t, s.r, s.sink)
	if first.Generation == second.Generation || first.Generation != third.Generation || first.Generation != restarted.Generation {
		t.Errorf("generations %q, %q, %q and %q", first.Generation, second.Generation, third.Generation, restarted.Generation)
	}
}

func TestObservationEndsWithAPause(t *testing.T) {
	s := newRefusingSource(t, orderView)
	o := observe(t, s.r, s.sink)
	s.r.Pause([]string{"a table has changed"}, "")
	o.wantEnd(errPaused)
	if _, err := s.r.Observe(o); !errors.Is(err, errPaused) {
		t.Errorf("Observe of a paused runner: %v", err)
	}
	s.r.Resume()
	o = observe(t, s.r, s.sink)
	s.reach(s.r, s.commit(remove(orders, "1")))
	o.wantSink(9)
}

func TestObservationFollowsAReloadedTable(t *testing.T) {
	s := newRefusingSource(t, orderView)
	o := observe(t, s.r, s.sink)
	s.lsn.Add(16)
	s.load(orders, textRow("1", "1", "loaded"))
	s.r.Recheck()
	o.wantSink(1)
}

func TestObservationEndsWhenTheSinkLosesData(t *testing.T) {
	s := newRefusingSource(t, orderView)
	o := observe(t, s.r, s.sink)
	var lost atomic.Bool
	s.sink.script(func(operation string) error {
		if operation == "write" && !lost.Swap(true) {
			return fmt.Errorf("an older copy: %w", sink.ErrLost)
		}
		return nil
	}, nil)
	end := s.commit(remove(orders, "1"))
	o.wantEnd(sink.ErrLost)
	s.live(s.r, end)
	if again := observe(t, s.r, s.sink); again.Generation == o.Generation || s.r.Status().Generation != 1 {
		t.Errorf("generation %d is %q before and after the loss", s.r.Status().Generation, o.Generation)
	}
}

func TestObservationEndsWithTheLease(t *testing.T) {
	view := compile(t, orderView)
	s, sink, d := newSource(t, view), &termSink{memory: newMemory()}, &duty{}
	r := s.runner(view, &termStore{termSink: sink}, d.take().configure)
	serveUntilFenced(t, r)
	s.live(r, s.commit(insert(orders, "1", "1", "new")))
	o := observe(t, r, sink.memory)
	d.take()
	s.commit(insert(orders, "2", "1", "new"))
	o.wantEnd(journal.ErrFenced)
}

// The sink applies a write without an answer, and the runner does not repeat that write.
func TestObservationEndsAfterAnUncertainWrite(t *testing.T) {
	park := func(s *refusingSource, losing *atomic.Bool) {
		s.commit(update(orders, "1", "1", "paid"))
		eventually(s.t, "the write", func() bool { return strings.Contains(s.sink.document("1"), "paid") })
		s.sink.script(nil, func(views.Document) error { return sink.Permanentf("read only") })
		losing.Store(false)
	}
	for name, giveUp := range map[string]func(*refusingSource, *atomic.Bool){
		"refresh": func(s *refusingSource, _ *atomic.Bool) {
			if err := s.r.Refresh(context.Background(), []string{"1"}); !errors.Is(err, errStalled) {
				s.t.Errorf("Refresh: %v", err)
			}
		},
		"replay": func(s *refusingSource, _ *atomic.Bool) {
			ctx, cancel := context.WithCancel(context.Background())
			defer cancel()
			s.sink.script(nil, func(views.Document) error { cancel(); return nil })
			if _, err := s.r.Replay(ctx, ReplayRange{}, nil); err == nil {
				s.t.Error("the replay has succeeded")
			}
		},
		"dead letter": park,
	} {
		t.Run(name, func(t *testing.T) {
			s := stallingSource(t, orderView)
			o := observe(t, s.r, s.sink)
			losing := loseAnswers(s.sink)
			giveUp(s, losing)
			o.wantEnd(errUncertain)
			losing.Store(false)
		})
	}
}

func TestHorizonCoversTheRunningRound(t *testing.T) {
	s, sink, r := followingOrders(t)
	o := observe(t, r, sink)
	blockWrites(t, s, sink)
	want, _ := s.mirror.Progress()
	if watermark, _ := r.Watermark(); o.Horizon() != want || watermark.Offset >= want.Offset {
		t.Errorf("horizon %v and watermark %v, with the mirror at %v", o.Horizon(), watermark, want)
	}
	r.generations.firstHead.Store(new(want.Offset + 5)) // as after a crash
	if got := o.Horizon().Offset; got != want.Offset+5 {
		t.Errorf("horizon %s does not cover the journal of the start", got)
	}
}
