package projectors

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

var errDead = errors.New("connection refused")

// A sink fails while a runner with several workers writes to it, and works again later. Nothing is lost. It is probed
// with one document, and other runners that write to it wait as well.
func TestRunnersShareACircuit(t *testing.T) {
	view := compile(t, orderView)
	s := newSource(t, view)
	circuit := sink.NewCircuit(sink.CircuitConfig{Failures: 3, Pauses: backoff.Config{Min: time.Millisecond, Max: 20 * time.Millisecond}})
	var sinks []*memory
	var runners []*Runner
	for i := range 3 {
		sink := newMemory()
		r := s.runner(view, sink, func(c *Config) {
			c.Name, c.Circuit, c.Workers, c.PieceDocuments = fmt.Sprintf("order%d.memory", i), circuit, 3, 10
		})
		s.run(r)
		sinks, runners = append(sinks, sink), append(runners, r)
	}
	for _, r := range runners {
		s.reach(r, s.commit(insert(orders, "0", "1", "new")))
		following(t, r)
	}
	var attempts atomic.Int64
	for _, store := range sinks {
		store.mu.Lock()
		store.before = func(operation string) error {
			if operation == "save" { // a saved checkpoint would close the circuit
				return sink.Unanswered(errDead)
			}
			return nil
		}
		store.refuse = func(views.Document) error { // called for each document, so it counts the size of a Write
			attempts.Add(1)
			return sink.Unanswered(errDead)
		}
		store.mu.Unlock()
	}
	for i := range 300 {
		s.commit(insert(orders, fmt.Sprint(i+1), "1", "new"))
	}
	eventually(t, "an open circuit", func() bool { return circuit.Status().State != sink.CircuitClosed })
	probed := circuit.Status().Probes
	attempts.Store(0)
	eventually(t, "probes", func() bool { return circuit.Status().Probes >= probed+20 })
	// The bound includes the calls that were running when the circuit opened.
	if n, probes := attempts.Load(), circuit.Status().Probes-probed; n > int64(probes)+10+3*3*10 {
		t.Errorf("%d documents were sent with %d probes", n, probes)
	}
	eventually(t, "a retrying runner", func() bool { return runners[0].Status().State == StateRetrying })
	for _, sink := range sinks {
		sink.script(nil, nil)
	}
	end := s.commit(insert(orders, "999", "1", "new"))
	for i, r := range runners {
		s.reach(r, end)
		wantDocuments(t, sinks[i], s.documents(view))
		if n := r.Status().Parked; n != 0 {
			t.Errorf("%d parked", n)
		}
	}
	if st := circuit.Status(); st.State != sink.CircuitClosed {
		t.Errorf("circuit %+v", st)
	}
}

// on_permanent: stop.
func TestStopOnPermanent(t *testing.T) {
	view := compile(t, orderView)
	s, store := newSource(t, view), newMemory()
	r := s.runner(view, store, func(c *Config) { c.StopOnPermanent, c.MaxAttempts = true, 2 })
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- r.Run(ctx) }()
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	before, _ := r.Watermark()
	store.script(nil, func(d views.Document) error {
		if d.ID == "2" {
			return sink.Permanentf("mapping conflict")
		}
		return nil
	})
	s.commit(insert(orders, "2", "1", "new"))
	err := <-ended
	if sink.Class(err) != sink.Fatal || sink.Hint(err) == "" {
		t.Fatalf("ended with %v", err)
	}
	if mark, _ := r.Watermark(); mark != before {
		t.Errorf("the watermark moved to %v", mark)
	}
	if n := r.Status().Parked; n != 0 {
		t.Errorf("%d parked", n)
	}
}

// on_fatal: retry.
func TestRetryFatal(t *testing.T) {
	view := compile(t, orderView)
	s, store := newSource(t, view), newMemory()
	var denied atomic.Int64
	store.script(func(string) error {
		if denied.Add(1) <= 5 {
			return sink.Fatalf("grant the right", "no right")
		}
		return nil
	}, nil)
	r := s.runner(view, store, func(c *Config) {
		c.RetryFatal, c.Backoff = true, backoff.Config{Min: time.Millisecond, Max: 5 * time.Millisecond}
	})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = r.Serve(ctx)
	}()
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	wantDocuments(t, store, s.documents(view))
	cancel()
	<-ended
}
