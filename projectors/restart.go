package projectors

import (
	"context"
	"errors"
	"time"
)

// correctable is a fatal error of a sink that can find out whether a person has removed its cause.
type correctable interface {
	error
	Corrected(ctx context.Context) bool
}

// correctionInterval is how often a stopped runner asks a correctable error.
const correctionInterval = time.Second

// awaitRestart blocks until a runner that cause has stopped must run again, and returns the request for that, if there
// is one. due may be nil. The error is the context's cause.
func (m *mailbox) awaitRestart(ctx context.Context, cause error, due <-chan time.Time) (switchRequest, error) {
	stopped, polls := errors.AsType[correctable](cause)
	for {
		var poll <-chan time.Time
		if polls {
			poll = time.After(correctionInterval)
		}
		now, changed := m.watch()
		var requests <-chan switchRequest
		if now.phase == phaseStopped { // else they are for another call of Run
			requests = now.requests
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return switchRequest{}, context.Cause(ctx)
		case request := <-requests:
			return request, nil
		case <-due:
			return switchRequest{}, nil
		case <-poll:
			if stopped.Corrected(ctx) {
				return switchRequest{}, nil
			}
		}
	}
}
