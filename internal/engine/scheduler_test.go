package engine

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// schedule runs a scheduler in a synctest bubble until stop is called.
func schedule(t *testing.T, due func() []step) (s *scheduler, stop func()) {
	s = newScheduler()
	ctx, cancel := context.WithCancel(t.Context())
	go func() { _ = s.run(ctx, due) }() // it returns the cause of the context
	synctest.Wait()
	return s, func() {
		cancel()
		synctest.Wait()
	}
}

func TestFailedStepPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs, reports, version atomic.Int32
		s, stop := schedule(t, func() []step {
			return []step{{
				name: "fail", pause: time.Minute, version: string(version.Load()), report: func(error) { reports.Add(1) },
				run: func(context.Context) error { runs.Add(1); return errors.New("no") },
			}}
		})
		defer stop()
		for i, c := range []struct {
			what string
			do   func()
			runs int32
		}{
			{"a wake", s.wake, 1},
			{"the end of the pause", func() { <-time.After(time.Minute) }, 2},
			{"another version", func() { version.Add(1); s.wake() }, 3},
			{"endPauses", func() { s.endPauses(); s.wake() }, 4},
		} {
			c.do()
			synctest.Wait()
			if runs.Load() != c.runs || reports.Load() != 1 || len(s.failures()) != 1 {
				t.Fatalf("%d, after %s: %d runs, %d reports, failures %v", i, c.what, runs.Load(), reports.Load(), s.failures())
			}
		}
	})
}

func TestRequestsWaitForLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var done atomic.Bool
		end, nothing, busy := make(chan struct{}), func(context.Context) error { return nil }, errors.New("busy")
		s, stop := schedule(t, func() []step {
			due := []step{{name: "serve", locks: []string{"b"}, background: true, run: func(ctx context.Context) error { <-ctx.Done(); return nil }}}
			if !done.Load() {
				due = append(due, step{name: "slow", locks: []string{"a"}, run: func(context.Context) error { <-end; done.Store(true); return nil }})
			}
			return due
		})
		free := s.submit(request{step: step{name: "free", run: nothing}})
		refused := s.submit(request{step: step{name: "refused", locks: []string{"a"}, run: nothing}, refusal: busy})
		waiting := s.submit(request{step: step{name: "waiting", locks: []string{"a"}, run: nothing}})
		last := s.submit(request{step: step{name: "last", run: nothing}, whenIdle: true})
		never := s.submit(request{step: step{name: "never", locks: []string{"b"}, run: nothing}})
		synctest.Wait()
		if err, why := <-free, <-refused; err != nil || !errors.Is(why, busy) || len(waiting)+len(last) > 0 {
			t.Errorf("free: %v, refused: %v, %d did not wait", err, why, len(waiting)+len(last))
		}
		close(end)
		if err := errors.Join(<-waiting, <-last); err != nil {
			t.Error(err)
		}
		stop()
		if queued, late := <-never, <-s.submit(request{}); !errors.Is(queued, errStopping) || !errors.Is(late, errStopping) {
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
		s, stop := schedule(t, func() []step {
			locks, report := []string{"a"}, func(error) {}
			due := []step{{name: "one", locks: locks, run: fail, report: report}, {name: "two", locks: locks, run: fail, report: report}}
			if !done.Load() {
				due = append(due, step{name: "three", locks: locks, run: func(context.Context) error { done.Store(true); return nil }})
			}
			return due
		})
		defer stop()
		select {
		case <-s.submit(request{step: step{name: "idle", run: func(context.Context) error { return nil }}, whenIdle: true}):
		case <-time.After(time.Hour):
			t.Fatal("never idle")
		}
		if !done.Load() || len(s.failures()) != 2 {
			t.Errorf("the third step has run: %t; failures: %v", done.Load(), s.failures())
		}
	})
}
