package projectors

import (
	"context"
	"errors"
	"time"
)

// correctable is a fatal error of a sink that can check whether its cause has been fixed.
type correctable interface {
	error
	Corrected(ctx context.Context) bool
}

// correctionInterval is how often a stopped runner calls Corrected.
const correctionInterval = time.Second

// awaitRestart blocks until a runner that was stopped by cause must run again. It returns the request that restarts it,
// if there is one. due may be nil. The error is the context's cause.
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
