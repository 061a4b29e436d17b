package stream

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
)

// admitInterval is how often Config.Admit is called for an event that it has not admitted.
const admitInterval = 250 * time.Millisecond

// unadmittedError is the error of Config.Admit for the next event.
type unadmittedError struct{ cause error }

func (e *unadmittedError) Error() string { return e.cause.Error() }

// Unwrap returns a fatal error, so that a replay ends.
func (e *unadmittedError) Unwrap() error {
	return sink.Fatalf(sink.Hint(e.cause), "%w", e.cause)
}

// admit returns an *unadmittedError if the reader must stay before an event.
func (r *Reader) admit(ev *event.Event) error {
	if r.admits == nil {
		return nil
	}
	if err := r.admits(ev); err != nil {
		return &unadmittedError{err}
	}
	return nil
}

// awaitAdmission shows in the status why the next event is not admitted, and pauses. All earlier events are finished.
func (p *Projector) awaitAdmission(ctx context.Context, r *Reader, why *unadmittedError) error {
	p.reached(r.At(), r.LSN())
	if p.checkpoint().Offset != p.saved {
		if err := p.save(ctx); err != nil {
			return err
		}
	}
	p.mu.Lock()
	began := p.state != projectors.StateWaiting
	p.state, p.cause = projectors.StateWaiting, why.cause
	p.mu.Unlock()
	if began {
		p.handlingSince(r.since)
		p.log.Error("projector waits", "reason", why.cause, "hint", sink.Hint(why.cause))
	}
	return backoff.Sleep(ctx, admitInterval)
}

// endWaiting ends the state that awaitAdmission has set.
func (p *Projector) endWaiting() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == projectors.StateWaiting {
		p.state, p.cause = projectors.StateRunning, nil
	}
}
