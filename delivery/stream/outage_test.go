package stream

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
)

// erasable is a journal.Sealer that marks rows, and opens them as erased once erased is set.
type erasable struct{ erased atomic.Bool }

func (*erasable) Seal(parts []journal.Part) ([]journal.Part, error) {
	sealed := slices.Clone(parts)
	for i := range sealed {
		sealed[i].Events = slices.Clone(parts[i].Events)
		for k := range sealed[i].Events {
			e := &sealed[i].Events[k]
			e.After = append([]byte(journal.SealedMark), e.After...)
		}
	}
	return sealed, nil
}

func (s *erasable) Open(e *event.Event) error {
	if e.After = e.After[len(journal.SealedMark):]; s.erased.Load() {
		e.After = row.New(row.Value{Kind: row.Erased})
	}
	return nil
}

// gate is a handler that shows each slice to the test, and returns the test's answer.
type gate struct {
	offered chan []event.Event
	answers chan error
}

func newGate() gate { return gate{make(chan []event.Event, 1), make(chan error)} }

func (g gate) Handle(ctx context.Context, events []event.Event) error {
	g.offered <- slices.Clone(events)
	select {
	case err := <-g.answers:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func TestRetryAfterErasureHasNoErasedValue(t *testing.T) {
	sealer, g := &erasable{}, newGate()
	w := newSealedWorld(t, journal.Config{}, sealer)
	w.append(chunk{events: 1}, chunk{events: 1})
	w.append(chunk{events: 1})
	w.run(w.projector(g))
	if first := <-g.offered; len(first) != 3 || first[0].After.HasErased() {
		t.Fatalf("the first attempt has %v", first)
	}
	sealer.erased.Store(true)
	w.journal.Forget()
	g.answers <- errors.New("the broker is down")
	var offsets []event.Offset
	for _, e := range <-g.offered {
		if offsets = append(offsets, e.Offset); !e.After.HasErased() {
			t.Errorf("event %s still has the value %q", e.Offset, e.After.Column(0).Text)
		}
	}
	same(t, "the second attempt", offsets, w.offsets(everything))
}

func TestRepeatedRedriveHasNoErasedValue(t *testing.T) {
	sealer, g := &erasable{}, newGate()
	w := newSealedWorld(t, journal.Config{}, sealer)
	w.append(chunk{events: 1})
	p := w.holding(g, func(cfg *Config) { cfg.MaxAttempts = 1 })
	p.parts.Schemas = journal.WithSealer(tables{}, sealer)
	w.run(p)
	<-g.offered
	g.answers <- sink.Permanentf("refused")
	eventually(t, func() error {
		if len(w.lettersOf(t)) == 0 {
			return errors.New("there is no dead letter")
		}
		return nil
	})
	redriven, letters := make(chan error, 1), w.lettersOf(t)
	go func() { redriven <- p.Redrive(t.Context(), letters) }()
	if first := <-g.offered; first[0].After.HasErased() {
		t.Fatalf("the first attempt has %v", first)
	}
	sealer.erased.Store(true)
	w.journal.Forget()
	g.answers <- errors.New("the broker is down")
	if second := <-g.offered; !second[0].After.HasErased() {
		t.Errorf("the second attempt still has the value %q", second[0].After.Column(0).Text)
	}
	g.answers <- nil
	must(t, <-redriven)
}

func TestLagCountsFromTheOldestUnhandledEvent(t *testing.T) {
	w, g := newWorld(t, journal.Config{}), newGate()
	w.append(chunk{events: 1})
	appended := w.journal.Head().Time
	p := w.projector(g)
	w.run(p)
	<-g.offered
	w.append(chunk{events: 1})
	if least, lag := time.Since(appended).Seconds(), p.Status().LagSeconds; lag < least {
		t.Errorf("the lag is %f seconds, and the first event has waited for %f", lag, least)
	}
}
