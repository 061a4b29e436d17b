package projectors

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

const restingNotes = "view: notes\nfrom: t_a.notes\nfields: {text: }\nsearch: {}"

// restOf returns the present rest of a runner, or nil. It does not move the updater.
func restOf(r *Runner) *rest {
	r.projector.watermark.mu.Lock()
	defer r.projector.watermark.mu.Unlock()
	return r.projector.watermark.resting
}

// lull commits to another table until a runner rests.
func (s *source) lull(r *Runner) (resting *rest) {
	s.t.Helper()
	eventually(s.t, "the updater rests", func() bool {
		if resting = restOf(r); resting == nil {
			s.commitUnrelated()
		}
		return resting != nil
	})
	return resting
}

func (s *source) commitUnrelated() mirror.Progress {
	s.commit(insert(unrelated, fmt.Sprint(s.lsn.Load())))
	progress, _ := s.mirror.Progress()
	return progress
}

// restingOrders returns a resting runner with one document.
func restingOrders(t *testing.T, adjust ...func(*Config)) (*source, *memory, *Runner, func() error) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink, adjust...)
	stop := s.run(r)
	s.reach(r, s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new")))
	following(t, r)
	s.lull(r)
	return s, sink, r, stop
}

func TestOnlyTheUpdaterOfAChangedTableIsWoken(t *testing.T) {
	shared := &Dispatcher{}
	share := func(c *Config) { c.Dispatcher = shared }
	s, sink, r, _ := restingOrders(t, share)
	other := s.runner(compile(t, restingNotes), newMemory(), share)
	s.run(other)
	following(t, other)
	resting := s.lull(other)

	s.commit(update(customers, "1", "Bob")) // no reader waits for this change
	eventually(t, "the document is written", func() bool { return sink.documents()["1"] == s.documents(r.Definition().View)["1"] })
	s.mirror.Advance(pglsn(s.lsn.Add(8)))
	want, _ := s.mirror.Progress()
	if got := other.Status(); got.Offset != want.Offset || got.LSN != want.LSN || got.LagEvents != 0 || got.LagSeconds != 0 {
		t.Errorf("status of the resting runner: %+v, want it at %v", got, want)
	}
	if restOf(other) != resting {
		t.Error("the other updater was woken")
	}
}

func TestWatermarkOfARestingUpdaterIsCurrentAndWakesItsWaiter(t *testing.T) {
	s, _, r, _ := restingOrders(t)
	want := s.commitUnrelated()
	got, changed := r.Watermark()
	if got != want {
		t.Errorf("watermark %v, want %v", got, want)
	}
	if restOf(r) != nil {
		t.Error("the updater rests although its watermark is watched")
	}
	s.commitUnrelated()
	<-changed
}

func TestRestingUpdaterSavesCheckpoints(t *testing.T) {
	s, sink, r, _ := restingOrders(t, func(c *Config) { c.CheckpointEvents = 1 })
	resting, want := restOf(r), s.commitUnrelated()
	eventually(t, "the checkpoint is saved", func() bool { live, _ := sink.held(); return checkpointOf(sink, live) == want.Offset })
	if restOf(r) != resting {
		t.Error("the updater was woken")
	}
}

func TestViewMakesRoomInAFullJournal(t *testing.T) {
	for _, state := range []string{"idle", "paused"} {
		t.Run(state, func(t *testing.T) {
			view, sink := compile(t, orderView), newMemory()
			s := newEmptySource(t, journal.Config{Retention: journal.Retention{Size: 1 << 20}, CacheBytes: 1}, view)
			for _, schema := range catalog {
				s.load(schema)
			}
			r := s.runner(view, sink, func(c *Config) { c.CheckpointIdle = time.Hour })
			s.run(r)
			s.reach(r, s.commit(insert(orders, "1", "1", "new")))
			if following(t, r); state != "idle" {
				r.Pause([]string{"test"}, "")
			}
			s.commit(insert(orders, "2", "1", "new"))
			for i := range 800 { // three times the journal's size
				s.commit(insert(unrelated, fmt.Sprint(i, strings.Repeat("0", 4000))))
			}
			r.Resume()
			s.reach(r, s.commit(insert(orders, "3", "1", "new")))
			if got, want := sink.documents(), s.documents(view); !maps.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}

func TestRestingUpdaterStopsAtTheMirror(t *testing.T) {
	s, sink, _, stop := restingOrders(t)
	want := s.commitUnrelated()
	_ = stop()
	if live, _ := sink.held(); live.checkpoint.Offset != want.Offset || live.checkpoint.LSN != want.LSN {
		t.Errorf("last checkpoint %+v, want %v", live.checkpoint, want)
	}
}

func TestRestingUpdaterPassesNothingThatARoundWouldNot(t *testing.T) {
	for name, hold := range map[string]func(*source, *Runner){
		"pause": func(_ *source, r *Runner) { r.Pause([]string{"test"}, "") },
		"load":  func(s *source, _ *Runner) { check(s.t, s.mirror.StartLoad(customers, []mirror.LoadRange{{}})) },
		"doubt": func(s *source, _ *Runner) { s.recover(mirror.DoubtNote{Tables: []uint32{customers.OID}, Open: true}) },
	} {
		for _, inPlace := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " in place ", inPlace), func(t *testing.T) {
				s, _, r, _ := restingOrders(t, func(c *Config) { c.InPlace = inPlace })
				before, _ := s.mirror.Progress()
				hold(s, r)
				s.commitUnrelated()
				if got := r.Status(); got.LSN > before.LSN {
					t.Errorf("watermark %s has passed %s", got.LSN, before.LSN)
				}
			})
		}
	}
}

func TestRestingUpdaterPassesWhatPrecedesAPause(t *testing.T) {
	s, _, r, _ := restingOrders(t)
	want := s.commitUnrelated()
	r.Pause([]string{"test"}, "")
	if got, _ := r.Watermark(); got != want {
		t.Errorf("watermark %v, want %v", got, want)
	}
}

func TestGapWakesARestingUpdater(t *testing.T) {
	s, sink, r, _ := restingOrders(t)
	gap, err := event.NewGap(event.GapInfo{})
	check(t, err)
	end := pglsn(s.lsn.Add(16))
	parts := []journal.Part{{Complete: true, Events: []event.Event{gap}}}
	parts[0].Transaction = event.Transaction{CommitLSN: end - 8, EndLSN: end, CommitTime: time.Now()}
	parts[0].Events[0].Transaction = &parts[0].Transaction
	offset, err := s.journal.Append(t.Context(), parts)
	check(t, err)
	check(t, s.mirror.Begin().Commit(offset, end, true))
	s.reach(r, end)
	if live, _ := sink.held(); live.info.Number != 1 || live.checkpoint.Repaired != offset {
		t.Errorf("generation %d has the checkpoint %+v, want a repair at %s", live.info.Number, live.checkpoint, offset)
	}
}

func TestObserverOfARestingUpdaterGetsItsWatermark(t *testing.T) {
	s, sink, r, _ := restingOrders(t)
	o := observe(t, r, sink)
	for range 3 {
		want := s.commitUnrelated()
		eventually(t, "the observer has the watermark", func() bool {
			o.mu.Lock()
			defer o.mu.Unlock()
			return o.watermark == want
		})
	}
}

func TestTokensAreExactWhileUpdatersRest(t *testing.T) {
	for name, cfg := range map[string]journal.Config{"batches in memory": {}, "only the last batch in memory": {CacheBytes: 1}} {
		t.Run(name, func(t *testing.T) { checkRestingTokens(t, cfg) })
	}
}

// checkRestingTokens changes random tables while the status of all runners is read, and compares a view at each token.
func checkRestingTokens(t *testing.T, cfg journal.Config) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	all := []*views.View{compile(t, orderView), compile(t, plainOrderView), compile(t, restingNotes)}
	s, shared := newEmptySource(t, cfg, all...), &Dispatcher{}
	for _, schema := range []*row.Schema{customers, orders, items, unrelated, notesA} {
		s.load(schema)
	}
	s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new"), insert(notesA, "1", "a", "x"))
	var runners []*Runner
	var sinks []*memory
	var reading sync.WaitGroup
	defer reading.Wait()
	done := make(chan struct{})
	defer close(done)
	for _, view := range all {
		sink := newMemory()
		r := s.runner(view, sink, func(c *Config) { c.Dispatcher = shared })
		s.run(r)
		following(t, r)
		runners, sinks = append(runners, r), append(sinks, sink)
		reading.Go(func() {
			for tick := time.Tick(200 * time.Microsecond); ; r.Status() {
				select {
				case <-tick:
				case <-done:
					return
				}
			}
		})
	}
	for n := range 200 {
		value := fmt.Sprint(n)
		changes := []change{update(customers, "1", value), update(orders, "1", "1", value), update(notesA, "1", value, "x")}
		if i := random.IntN(8); i < len(changes) {
			s.commit(changes[i])
		} else if i == len(changes) {
			s.mirror.Advance(pglsn(s.lsn.Add(8)))
		} else {
			s.commitUnrelated()
		}
		if i := random.IntN(4 * len(all)); i < len(all) {
			s.reach(runners[i], pglsn(s.lsn.Load()))
			wantDocuments(t, sinks[i], s.documents(all[i]))
		}
	}
}
