package sink

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

var errDead = errors.New("connection refused")

// pass lets time pass, in a bubble of synctest.
func pass(d time.Duration) { <-time.After(d) }

// Fifty projectors share a sink that does not work for ten minutes. Only one small probe at a time reaches it, with
// growing pauses. After the first success all projectors continue.
func TestCircuitProbesADeadSink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const pauseMax = 30 * time.Second
		c := NewCircuit(CircuitConfig{Pauses: backoff.Config{Max: pauseMax}})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var dead atomic.Bool
		dead.Store(true)
		var calls, atOnce, most atomic.Int64
		var users sync.WaitGroup
		for i := range 50 {
			name := fmt.Sprint(i)
			users.Go(func() {
				for {
					probe, err := c.Enter(ctx, name, nil)
					if err != nil {
						return
					}
					calls.Add(1)
					most.Store(max(most.Load(), atOnce.Add(1)))
					pass(time.Millisecond)
					atOnce.Add(-1)
					if !dead.Load() {
						c.Leave(name, probe, nil)
						return
					}
					c.Leave(name, probe, errDead)
				}
			})
		}
		pass(time.Second)
		opened := c.Status()
		if opened.State == CircuitClosed || opened.Error != errDead.Error() || opened.Opened != 1 || opened.Since.IsZero() {
			t.Errorf("circuit: %+v", opened)
		}
		calls.Store(0)
		most.Store(0)
		pass(10 * time.Minute)
		// At least a tenth of the longest pause is between two probes, after the first few.
		if n := calls.Load(); n < 10 || n > 250 {
			t.Errorf("%d calls in ten minutes", n)
		}
		if n := most.Load(); n > 1 {
			t.Errorf("%d calls at once while the circuit is open", n)
		}
		dead.Store(false)
		began := time.Now()
		users.Wait()
		if took := time.Since(began); took > pauseMax+time.Second {
			t.Errorf("closed after %v", took)
		}
		if s := c.Status(); s.State != CircuitClosed || s.Error != "" || !s.Since.IsZero() || s.Probes == 0 {
			t.Errorf("circuit: %+v", s)
		}
	})
}

func TestCircuitForReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewCircuit(CircuitConfig{Failures: 2, Pauses: backoff.Config{Min: time.Second, Max: time.Second}})
		away := Unanswered(errDead)
		read := func(err error) error { return c.Read(t.Context(), func() error { return err }) }
		fail := func(err error) {
			t.Helper()
			probe, enterErr := c.Enter(t.Context(), "only", nil)
			check(t, enterErr)
			c.Leave("only", probe, err)
		}
		// A sink that refuses writes can still be read.
		fail(errors.New("OOM"))
		fail(errors.New("OOM"))
		if s := c.Status(); s.State != CircuitOpen || s.Reads != CircuitClosed {
			t.Fatalf("%+v", s)
		}
		check(t, read(nil))
		fail(nil)
		// Readers have got answers since, so failed writes do not open their circuit.
		pass(time.Minute)
		fail(away)
		check(t, read(nil))
		fail(away)
		if s := c.Status(); s.State != CircuitOpen || s.Reads != CircuitClosed {
			t.Fatalf("%+v", s)
		}
		fail(nil)
		pass(time.Minute)
		fail(away)
		fail(away)
		open, refused := errors.AsType[*OpenError](read(nil))
		if !refused || open.RetryAfter > time.Second || !errors.Is(open, ErrUnanswered) {
			t.Fatalf("a read of a dead sink: %v", open)
		}
		// Only one reader at a time is the probe.
		pass(time.Second)
		if err := c.Read(t.Context(), func() error {
			if _, refused := errors.AsType[*OpenError](read(nil)); !refused {
				t.Error("two probes at once")
			}
			return away
		}); !errors.Is(err, errDead) {
			t.Fatal(err)
		}
		gone, cancel := context.WithCancel(t.Context())
		pass(time.Second)
		_ = c.Read(gone, func() error { cancel(); return away }) // the client has gone, so this result does not count
		check(t, read(nil))
		if s := c.Status(); s.State != CircuitOpen || s.Reads != CircuitClosed {
			t.Fatalf("%+v", s)
		}
		fail(nil)
		_ = read(away)
		_ = read(fmt.Errorf("wait for a refresh: %w", context.DeadlineExceeded))
		if s := c.Status(); s.State != CircuitClosed || s.Reads != CircuitOpen || s.Error == "" {
			t.Fatalf("readers find a dead sink: %+v", s)
		}
		fail(nil)
		check(t, read(nil))
	})
}

// While the sink is idle otherwise, one view keeps failing, and then a second one. The third is never delayed.
func TestErrorOfOneViewOpensNoCircuit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewCircuit(CircuitConfig{Pauses: backoff.Config{Min: time.Hour, Max: time.Hour}})
		for _, name := range []string{"broken", "also broken", "healthy"} {
			defer c.Join(name)()
		}
		call := func(projector string, times int, err error, want CircuitState) {
			t.Helper()
			for range times {
				probe, enterErr := c.Enter(t.Context(), projector, func(error) { t.Errorf("%s waits", projector) })
				check(t, enterErr)
				c.Leave(projector, probe, err)
			}
			if s := c.Status(); s.State != want || (s.Error == "") != (want == CircuitClosed) {
				t.Fatalf("after %s: %+v, want %s", projector, s, want)
			}
		}
		ambiguous := errors.New("column reference is ambiguous")
		call("broken", 20, ambiguous, CircuitClosed)
		call("also broken", 1, ambiguous, CircuitOpen)
		call("healthy", 1, nil, CircuitClosed)
		call("broken", 20, ambiguous, CircuitClosed)
		call("also broken", 20, Unanswered(context.DeadlineExceeded), CircuitClosed)
		call("healthy", 5, errDead, CircuitOpen)
	})
}

func TestSlowSearchOpensTheCircuitOnlyIfTheSinkIsAway(t *testing.T) {
	for want, pinged := range map[CircuitState]error{CircuitClosed: nil, CircuitOpen: context.DeadlineExceeded} {
		c := NewCircuit(CircuitConfig{Failures: 1})
		err := c.Search(t.Context(), func(context.Context) error { return pinged }, func() error { return Unanswered(context.DeadlineExceeded) })
		if got := c.Status().Reads; got != want || !errors.Is(err, ErrUnanswered) {
			t.Errorf("the circuit is %s after %v, want %s", got, err, want)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
