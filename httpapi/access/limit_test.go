package access

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is a Limiter with a clock that the test moves.
type world struct {
	*Limiter
	t    *testing.T
	time time.Time
}

func newWorld(t *testing.T) *world {
	w := &world{Limiter: NewLimiter(), t: t, time: time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC)}
	w.now = func() time.Time { return w.time }
	return w
}

// admit expects a request to be admitted if wait is 0, and otherwise to be refused with that wait.
func (w *world) admit(p *Principal, cost int, wait time.Duration) (release func()) {
	w.t.Helper()
	release, got, ok := w.Admit(p, cost)
	if ok != (wait == 0) || got != wait {
		w.t.Fatalf("Admit(%+v, %d) = %v, %v; want the wait %v", p, cost, got, ok, wait)
	}
	return release
}

func user(name string, limits Limits) *Principal {
	return &Principal{Issuer: "shop", Name: name, Limits: limits}
}

func TestRate(t *testing.T) {
	w, limits := newWorld(t), Limits{Rate: 2, Burst: 6}
	p := user("u1", limits)
	w.admit(p, 5, 0)
	w.admit(p, 5, 2*time.Second)
	w.admit(p, 1, 0)
	w.admit(user("u1", limits), 1, time.Second/2)

	w.admit(user("u2", limits), 6, 0)
	w.admit(&Principal{Name: "u1", Limits: limits}, 6, 0)

	w.time = w.time.Add(time.Second / 2)
	w.admit(p, 1, 0)
	w.time = w.time.Add(time.Hour)
	w.admit(p, 50, 0)
	w.admit(p, 50, 3*time.Second)
}

func TestUnusualLimits(t *testing.T) {
	w := newWorld(t)
	noBurst, slow := user("a", Limits{Rate: 0.25}), user("b", Limits{Rate: 1e-300, Burst: 1})
	w.admit(noBurst, 1, 0)
	w.admit(noBurst, 1, 4*time.Second)
	w.admit(slow, 1, 0)
	w.admit(slow, 1, maxWait)
	for range 3 {
		w.admit(user("c", Limits{}), 1000, 0)
		w.admit(user("d", Limits{Rate: 1e300}), 1000, 0)
	}
}

func TestConcurrency(t *testing.T) {
	w := newWorld(t)
	p := user("u1", Limits{Rate: 1, Burst: 3, Concurrent: 2})
	first, second := w.admit(p, 1, 0), w.admit(p, 1, 0)
	w.admit(p, 1, busyWait)()
	w.admit(p, 1, busyWait)
	first()
	first()
	third := w.admit(p, 1, 0) // the refused requests have spent nothing
	w.admit(p, 0, busyWait)
	second()
	w.admit(p, 2, 2*time.Second)
	third()
	if len(w.inFlight) != 0 {
		t.Errorf("still in flight: %v", w.inFlight)
	}
}

func TestChangedLimits(t *testing.T) {
	w := newWorld(t)
	w.admit(user("u1", Limits{Rate: 1, Burst: 100}), 1, 0)
	w.admit(user("u1", Limits{Rate: 1, Burst: 2}), 2, 0)
	w.admit(user("u1", Limits{Rate: 1, Burst: 2}), 1, time.Second)
	w.admit(user("u1", Limits{Rate: 4, Burst: 100}), 1, time.Second/4)
	w.admit(user("u1", Limits{Concurrent: 2}), 1, busyWait)
}

func TestEviction(t *testing.T) {
	w, limits := newWorld(t), Limits{Rate: 1, Burst: 1, Concurrent: 1}
	idle, active, waiting := user("idle", limits), user("active", limits), user("waiting", limits)
	w.admit(waiting, 1, 0)
	w.admit(active, 1, 0)()
	w.admit(idle, 1, 0)()
	w.admit(active, 1, time.Second)
	for i := range maxBuckets - 1 {
		release, _, _ := w.Admit(user(strconv.Itoa(i), limits), 1)
		release()
	}
	w.admit(active, 1, time.Second)
	w.admit(idle, 1, 0)
	w.admit(waiting, 1, busyWait)
}

func TestConcurrentCallersShareTheBurst(t *testing.T) {
	w, p := newWorld(t), user("u1", Limits{Rate: 1, Burst: 100})
	var admitted atomic.Int64
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 50 {
				if release, _, ok := w.Admit(p, 1); ok {
					admitted.Add(1)
					release()
				}
			}
		})
	}
	wg.Wait()
	if admitted.Load() != 100 || len(w.inFlight) != 0 {
		t.Errorf("%d requests were admitted; in flight: %v", admitted.Load(), w.inFlight)
	}
}
