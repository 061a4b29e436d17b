package stream

import (
	"context"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

func TestReplacedProjectorHandsNothingOn(t *testing.T) {
	w := newWorld(t, journal.Config{})
	w.append(chunk{events: 3}, chunk{events: 3})
	handled := 0
	count := HandlerFunc(func(_ context.Context, events []event.Event) error {
		handled += len(events)
		return nil
	})
	p := w.projector(count, func(c *Config) {
		c.OnRefusal = Park
		c.Confirm = func(context.Context) error {
			if handled > 0 {
				return journal.ErrFenced
			}
			return nil
		}
	})
	if err := p.Serve(t.Context()); !errors.Is(err, journal.ErrFenced) || handled != 3 || p.Status().Parked > 0 {
		t.Errorf("Serve: %v; %d events were handled; status %+v", err, handled, p.Status())
	}
}
