package projectors

import (
	"cmp"
	"context"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/broadcast"
)

// mailbox connects other goroutines with the one that runs a runner. It is safe for concurrent use.
type mailbox struct {
	stage   atomic.Pointer[stage]
	changed broadcast.Signal // of stage
	tasks   chan task
	recheck chan struct{} // has a value after Recheck
}

// task is work on the live generation. It runs between two rounds or during a pause. An error ends the liveLoop.
type task func(*liveLoop) error

// stage is what callers see of a phase. It is immutable.
type stage struct {
	phase    phase
	ctx      context.Context // of the live updater; nil if no generation is followed
	building *definition     // in phaseBuilding and phaseBlocked
	// requests belongs to this stage alone, so a request reaches only the phase that accepts it.
	requests chan switchRequest
}

// accepts reports whether a request ends the phase. served is the definition that readers see.
func (s *stage) accepts(request switchRequest, served *definition) bool {
	_, ok := transitions[s.phase][request.input()]
	switch {
	case ok && s.phase.builds():
		return !s.building.is(request.def)
	case ok && s.phase == phaseMisfit: // each failure of the live updater would abort a build beside it
		return request.replaces(served)
	}
	return ok
}

func newMailbox() *mailbox {
	m := &mailbox{tasks: make(chan task), recheck: make(chan struct{}, 1)}
	m.publish(stage{phase: phaseStopped})
	return m
}

// publish replaces the stage, and returns the channel of its requests.
func (m *mailbox) publish(now stage) <-chan switchRequest {
	now.requests = make(chan switchRequest)
	m.stage.Store(&now)
	m.changed.Notify()
	return now.requests
}

// watch returns the stage, and a channel that is closed when it is replaced.
func (m *mailbox) watch() (*stage, <-chan struct{}) {
	changed := m.changed.Next()
	return m.stage.Load(), changed
}

// whileFollowed returns a context that also ends with the live updater, or ErrNotRunning. It waits for a generation
// that is being promoted, because the caller may already have read from it.
func (m *mailbox) whileFollowed(ctx context.Context) (context.Context, func(), error) {
	now, err := broadcast.Await(ctx, m.watch, func(s *stage) bool { return s.phase != phasePromoting })
	if now.ctx == nil {
		return nil, nil, cmp.Or(err, ErrNotRunning)
	}
	ctx, cancel := bind(ctx, now.ctx)
	return ctx, cancel, nil
}

// post blocks until the runner has taken a task. The error is the context's cause.
func (m *mailbox) post(ctx context.Context, t task) error {
	select {
	case m.tasks <- t:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// bind returns a context that ends with the first of two contexts. other may be nil.
func bind(ctx, other context.Context) (context.Context, func()) {
	if other == nil {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(other, func() { cancel(context.Cause(other)) })
	return ctx, func() {
		stop()
		cancel(context.Canceled)
	}
}
