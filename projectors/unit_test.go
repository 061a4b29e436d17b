package projectors

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

func TestClass(t *testing.T) {
	for _, c := range []struct {
		err  error
		want sink.ErrorClass
	}{
		{errors.New("connection refused"), sink.Transient},
		{context.DeadlineExceeded, sink.Transient},
		{sink.Permanentf("bad"), sink.Permanent},
		{fmt.Errorf("write: %w", sink.Permanentf("bad: %w", context.Canceled)), sink.Permanent},
		{fmt.Errorf("write: %w", sink.Fatalf("", "denied")), sink.Fatal},
		{sink.Fatalf("", "all refused: %w", sink.Permanentf("one")), sink.Fatal},
		{fmt.Errorf("view: %w", views.ErrEvaluate), sink.Permanent},
		{fmt.Errorf("view: %w", views.ErrTooLarge), sink.Permanent},
		{sink.ErrLost, sink.Transient},
	} {
		if got := sink.Class(c.err); got != c.want {
			t.Errorf("%v is %s, want %s", c.err, got, c.want)
		}
	}
	if got := worse(worse(nil, sink.Permanentf("a")), sink.Fatalf("hint", "b")); sink.Class(got) != sink.Fatal || sink.Hint(got) != "hint" {
		t.Errorf("worse: %v", got)
	}
	if got := worse(sink.ErrLost, errors.New("x")); !errors.Is(got, sink.ErrLost) {
		t.Errorf("worse: %v", got)
	}
}

func TestWatermark(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w Watermark
		reached := make(chan mirror.Progress, 1)
		go func() {
			p, err := w.Wait(context.Background(), 100)
			check(t, err)
			reached <- p
		}()
		synctest.Wait()
		w.advance(mirror.Progress{Offset: 1, LSN: 99})
		synctest.Wait()
		if len(reached) > 0 {
			t.Fatal("Wait returned early")
		}
		w.advance(mirror.Progress{Offset: 2, LSN: 100})
		if got := <-reached; got.LSN != 100 {
			t.Errorf("Wait: %v", got)
		}
		w.advance(mirror.Progress{Offset: 1, LSN: 50})
		if got, _ := w.Progress(); got != (mirror.Progress{Offset: 2, LSN: 100}) {
			t.Errorf("moved back to %v", got)
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if got, err := w.Wait(ctx, 101); !errors.Is(err, context.DeadlineExceeded) || got.LSN != 100 {
			t.Errorf("Wait: %v, %v", got, err)
		}
		_, moved := w.Progress()
		w.reset(mirror.Progress{})
		<-moved
	})
}

func TestKeySetForgetsOnlyWithoutMemory(t *testing.T) {
	add := func(s *keySet, n int) (again int) {
		for i := range n {
			key := []byte(fmt.Sprint(i))
			if !s.add(key) {
				t.Fatalf("%d was not new", i)
			}
			if s.add(key) {
				t.Fatalf("%d was new again", i)
			}
		}
		for i := range n {
			if s.add([]byte(fmt.Sprint(i))) {
				again++
			}
		}
		return again
	}
	memory := newAccount(3 * keysMore * keyBytes)
	s := newKeySet(10, memory)
	if n := add(&s, 3*keysMore); n > 0 {
		t.Errorf("%d keys were forgotten while there was memory", n)
	}
	if held := memory.held.Load(); held != memory.size {
		t.Errorf("%d bytes are held, want %d", held, memory.size)
	}
	other := newKeySet(10, memory)
	if n := add(&other, 100); n < 90 || len(other.keys) > 10 {
		t.Errorf("without memory %d of 100 keys were forgotten, %d are held", n, len(other.keys))
	}
	s.close()
	if held := memory.held.Load(); held != 0 {
		t.Errorf("%d bytes are held for nobody", held)
	}
}

// After a crash within a round, the mirror may not have reached the end of that round yet. The watermark must not move
// before that, because documents may show a state in between.
func TestNoPromiseBeforeTheEndOfACutOffRound(t *testing.T) {
	view := compile(t, customerView)
	s, store := newSource(t, view), newMemory()
	s.commit(insert(customers, "1", "Ada"))
	before, _ := s.mirror.Progress()
	r := s.runner(view, store)
	g, err := store.Create(t.Context(), sink.Info{Number: 1})
	check(t, err)
	e1 := s.commit(insert(orders, "10", "1", "new"))
	at, _ := s.mirror.Progress()
	u := r.generations.newUpdater(r.generations.wanted.Load(), g, sink.Info{Number: 1, Live: true},
		sink.Checkpoint{Offset: at.Offset, Round: at.Offset + 1<<16, LSN: before.LSN, JournalID: s.journal.Identity()})
	defer u.stop(t.Context(), false)
	if u.behind(at) {
		t.Fatal("behind, with no event to read")
	}
	s.mirror.Advance(e1 + 100)
	now, _ := s.mirror.Progress()
	_ = u.behind(now)
	if mark, _ := r.Watermark(); mark.LSN != 0 {
		t.Errorf("watermark %v before the round's end", mark)
	}
	if cp := u.saver.wanted; cp.LSN != before.LSN || cp.Round != at.Offset+1<<16 {
		t.Errorf("checkpoint would be %+v", cp)
	}
	s.commit(insert(orders, "11", "1", "new"))
	if now, _ = s.mirror.Progress(); now.Offset != at.Offset+1<<16 {
		t.Fatalf("mirror is at %s", now.Offset)
	}
	check(t, u.step(t.Context()))
	if mark, _ := r.Watermark(); mark != now {
		t.Errorf("watermark %v, want %v", mark, now)
	}
}

func TestMetrics(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink)
	registry := prometheus.NewPedanticRegistry()
	check(t, Register(registry, func() []*Runner { return []*Runner{r} }, nil, func() float64 { return 0 }))
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new"), insert(orders, "2", "1", "draft")))
	// After the first build, the watermark moves before the runner begins to follow.
	eventually(t, "running", func() bool { return r.Status().State == StateRunning && r.Status().LagEvents == 0 })
	s.reach(r, s.commit(insert(orders, "3", "1", "new")))
	eventually(t, "a timed round and checkpoint", func() bool {
		counted := func(h *histogram) bool {
			h.mu.Lock()
			defer h.mu.Unlock()
			return h.count > 0
		}
		return counted(&r.projector.counters.delays) && counted(&r.projector.counters.saves)
	})
	families, err := registry.Gather()
	check(t, err)
	values := map[string]float64{}
	for _, family := range families {
		for _, m := range family.Metric {
			name := family.GetName()
			for _, l := range m.Label {
				if l.GetName() == "state" {
					name += "/" + l.GetValue()
				}
			}
			values[name] = m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount())
		}
	}
	for name, want := range map[string]float64{
		"documents_total": 2, "state/running": 1, "state/stopped": 0, "generation": 1, "lag_events": 0, "dead_letters": 0,
	} {
		if got := values["lanternist_projector_"+name]; got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
	timed := min(values["lanternist_projector_write_seconds"], values["lanternist_projector_round_seconds"], values["lanternist_projector_checkpoint_seconds"])
	if timed == 0 || values["lanternist_projector_watermark_lsn"] != float64(s.lsn.Load()) {
		t.Errorf("metrics: %v", values)
	}
}

func TestMeter(t *testing.T) {
	var m meter
	at := time.Unix(1000, 0)
	for i := range 30 {
		m.add(5, at.Add(time.Duration(i)*time.Second))
	}
	if got := m.perSecond(at.Add(30 * time.Second)); got != 5 {
		t.Errorf("rate is %v, want 5", got)
	}
	if got := m.perSecond(at.Add(time.Hour)); got != 0 {
		t.Errorf("rate an hour later is %v", got)
	}
}

// A start reads the batch of the checkpoint again. Its age is the time of the stop, and no delay.
func TestAppliedBatchIsNoLag(t *testing.T) {
	s := newSource(t, compile(t, orderView))
	s.commit(insert(orders, "1", "1", "new"))
	batch, err := s.journal.Read(t.Context(), s.journal.Head().Offset.Sequence())
	check(t, err)
	r := &round{u: &updater{live: true, position: batch.Last(), set: &generationSet{}}}
	if check(t, r.batch(t.Context(), batch)); !r.oldest.IsZero() {
		t.Errorf("the round is timed from %v", r.oldest)
	}
}
