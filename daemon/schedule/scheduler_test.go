package schedule

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// schedule runs a scheduler in a synctest bubble until stop is called.
func schedule(t *testing.T, due func() []Step) (s *Scheduler, stop func()) {
	s = New()
	ctx, cancel := context.WithCancel(t.Context())
	go func() { _ = s.Run(ctx, due) }() // it returns the cause of the context
	synctest.Wait()
	return s, func() {
		cancel()
		synctest.Wait()
	}
}

func TestFailedStepPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs, reports, version atomic.Int32
		s, stop := schedule(t, func() []Step {
			return []Step{{
				Name: "fail", Pause: time.Minute, Version: string(version.Load()), Report: func(error) { reports.Add(1) },
				Run: func(context.Context) error { runs.Add(1); return errors.New("no") },
			}}
		})
		defer stop()
		for i, c := range []struct {
			what string
			do   func()
			runs int32
		}{
			{"a wake", s.Wake, 1},
			{"the end of the pause", func() { <-time.After(time.Minute) }, 2},
			{"another version", func() { version.Add(1); s.Wake() }, 3},
			{"endPauses", func() { s.EndPauses(); s.Wake() }, 4},
		} {
			c.do()
			synctest.Wait()
			if runs.Load() != c.runs || reports.Load() != 1 || len(s.Failures()) != 1 {
				t.Fatalf("%d, after %s: %d runs, %d reports, failures %v", i, c.what, runs.Load(), reports.Load(), s.Failures())
			}
		}
	})
}

func TestRequestsWaitForLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var done atomic.Bool
		end, nothing, busy := make(chan struct{}), func(context.Context) error { return nil }, errors.New("busy")
		s, stop := schedule(t, func() []Step {
			due := []Step{{Name: "serve", Locks: []string{"b"}, Background: true, Run: func(ctx context.Context) error { <-ctx.Done(); return nil }}}
			if !done.Load() {
				due = append(due, Step{Name: "slow", Locks: []string{"a"}, Run: func(context.Context) error { <-end; done.Store(true); return nil }})
			}
			return due
		})
		free := s.Submit(Request{Name: "free", Run: nothing})
		refused := s.Submit(Request{Name: "refused", Locks: []string{"a"}, Run: nothing, Refusal: busy})
		waiting := s.Submit(Request{Name: "waiting", Locks: []string{"a"}, Run: nothing})
		last := s.Submit(Request{Name: "last", Run: nothing, WhenIdle: true})
		never := s.Submit(Request{Name: "never", Locks: []string{"b"}, Run: nothing})
		synctest.Wait()
		if err, why := <-free, <-refused; err != nil || !errors.Is(why, busy) || len(waiting)+len(last) > 0 {
			t.Errorf("free: %v, refused: %v, %d did not wait", err, why, len(waiting)+len(last))
		}
		close(end)
		if err := errors.Join(<-waiting, <-last); err != nil {
			t.Error(err)
		}
		stop()
		if queued, late := <-never, <-s.Submit(Request{}); !errors.Is(queued, ErrStopping) || !errors.Is(late, ErrStopping) {
			t.Errorf("after the stop: %v and %v", queued, late)
		}
	})
}

// Two steps that fail slowly take turns with a lock. A third step gets the lock nevertheless, and the scheduler counts
// as idle.
func TestFailingStepsDelayNothingForEver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var done atomic.Bool
		fail := func(ctx context.Context) error {
			select {
			case <-time.After(2 * defaultPause):
			case <-ctx.Done():
			}
			return errors.New("timeout")
		}
		s, stop := schedule(t, func() []Step {
			locks, report := []string{"a"}, func(error) {}
			due := []Step{{Name: "one", Locks: locks, Run: fail, Report: report}, {Name: "two", Locks: locks, Run: fail, Report: report}}
			if !done.Load() {
				due = append(due, Step{Name: "three", Locks: locks, Run: func(context.Context) error { done.Store(true); return nil }})
			}
			return due
		})
		defer stop()
		select {
		case <-s.Submit(Request{Name: "idle", Run: func(context.Context) error { return nil }, WhenIdle: true}):
		case <-time.After(time.Hour):
			t.Fatal("never idle")
		}
		if !done.Load() || len(s.Failures()) != 2 {
			t.Errorf("the third step has run: %t; failures: %v", done.Load(), s.Failures())
		}
	})
}

func TestAwaitEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, stop := schedule(t, func() []Step { return nil })
		defer stop()
		end, awaited := make(chan struct{}), make(chan error, 1)
		s.Submit(Request{Name: "slow", Run: func(context.Context) error { <-end; return nil }})
		synctest.Wait()
		go func() { awaited <- s.AwaitEnd(t.Context(), "slow") }()
		s.Submit(Request{Name: "other", Run: func(context.Context) error { return nil }})
		if synctest.Wait(); len(awaited) > 0 {
			t.Error("the wait has ended before the step")
		}
		close(end)
		if err := <-awaited; err != nil {
			t.Error(err)
		}
	})
}
