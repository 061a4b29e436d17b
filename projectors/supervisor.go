package projectors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// supervisor is one Run. It does the work of the present phase, and lets life.next choose the following one.
type supervisor struct {
	life
	set   *generationSet
	waits backoff.Backoff

	request switchRequest // while the goal is requested
	why     string        // the reason for the build, for the log
	updater *updater      // that was opened or built, until the next phase takes it
}

// supervise runs the phases until the runner stops, and returns the reason. first may be the zero request.
func supervise(ctx context.Context, gs *generationSet, first switchRequest) (err error) {
	s := &supervisor{phase: phaseStopped, set: gs, waits: backoff.New(gs.cfg.Backoff)}
	defer s.publish(stage{})
	if first.asked() {
		err = s.apply(first.input(), errAsked{first})
	} else {
		err = s.apply(inStart, nil)
	}
	for s.phase != phaseStopped {
		result := s.work(ctx)
		in := s.classify(ctx, result)
		if in == inStop {
			result = cmp.Or(context.Cause(ctx), result)
		}
		err = s.apply(in, result)
	}
	return err
}

// work returns the result of the present phase.
func (s *supervisor) work(ctx context.Context) error {
	switch s.phase {
	case phaseOpening:
		return s.open(ctx)
	case phaseLoading:
		return s.load(ctx)
	case phaseBuilding:
		return s.build(ctx)
	case phasePromoting: // and phaseBlocked
		return s.promote(ctx)
	case phaseFollowing: // and phasePaused
		return s.follow(ctx)
	case phasePending:
		s.set.log.Warn("live generation is served and not followed", "pending", s.set.pending())
	}
	return s.interruptibly(ctx, s.wait)
}

// wait is the work of the phases that are not active.
func (s *supervisor) wait(ctx context.Context) error {
	switch s.phase {
	case phaseDeferred:
		_, err := broadcast.Await(ctx, s.set.pauses.get, func(reasons []string) bool { return len(reasons) == 0 })
		return err
	case phasePending:
		<-ctx.Done()
		return context.Cause(ctx)
	}
	return s.waits.Wait(ctx)
}

// interruptibly publishes the phase and does its work. If a request arrives meanwhile, it cancels the work and returns
// an errAsked, even if the work has succeeded.
func (s *supervisor) interruptibly(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	requests := s.publish(stage{building: s.request.definition(s.set)})
	var interruption error
	var watching sync.WaitGroup
	ended := make(chan struct{})
	watching.Go(func() {
		select {
		case other := <-requests:
			interruption = errAsked{other}
			cancel(interruption)
		case <-ended:
		}
	})
	err := work(ctx)
	close(ended)
	watching.Wait()
	return cmp.Or(interruption, err)
}

// publish shows the present phase to callers and in Status. It returns the channel of the requests for this phase.
func (s *supervisor) publish(now stage) <-chan switchRequest {
	now.phase = s.phase
	requests := s.set.mailbox.publish(now)
	if state, ok := shownStates[s.phase]; ok {
		s.set.status.enter(state)
	}
	return requests
}

// classify returns the input for the result of a phase.
func (s *supervisor) classify(ctx context.Context, err error) input {
	asked, isAsked := errors.AsType[errAsked](err)
	switch {
	case err == nil:
		return inDone
	case isAsked:
		return asked.request.input()
	case ctx.Err() != nil:
		return inStop
	case errors.Is(err, errUnusable):
		return inUnusable
	case errors.Is(err, errOutdated):
		return inOutdated
	case s.request.endsWith(err):
		return inAbandoned
	case errors.Is(err, errLeaseLost):
		return inStop
	case s.set.isFenced(err):
		return inFenced
	case isRefusal(err):
		return inRefused
	case errors.Is(err, sink.ErrLost):
		return inUncertain
	case errors.Is(err, errPaused):
		return inPause
	case errors.Is(err, views.ErrMisfit):
		return inMisfit
	case errors.Is(err, errUnsettled), errors.Is(err, errNotLive):
		return inUncertain
	case !errors.Is(err, errCannotFollow):
		return inFatal
	case !s.phase.exclusive():
		return inUncertain // opening the generation repairs it
	}
	return inGap
}

// apply makes the transition for an input, and answers a request that ends with it. cause is the error that the input
// stands for, if any. apply returns an error if the runner stops.
func (s *supervisor) apply(in input, cause error) error {
	gs, was := s.set, s.life
	next, ok := was.next(in)
	if !ok {
		next, cause = life{phase: phaseStopped}, errors.Join(fmt.Errorf("unexpected %q while %s", in, was.phase), cause)
	}
	s.life = next
	if was.phase.builds() && !next.phase.builds() {
		gs.status.change.end()
	}
	if next.phase.exclusive() && !was.phase.exclusive() {
		gs.building.Lock()
	} else if was.phase.exclusive() && !next.phase.exclusive() {
		gs.building.Unlock()
	}
	if asked, ok := errors.AsType[errAsked](cause); ok {
		s.request.answer(cause)
		s.request, s.why = asked.request, asked.request.why()
	}
	if !next.goal.requested() {
		s.request.answer(cause)
		s.request = switchRequest{}
	}
	switch next.phase {
	case phaseStopped:
		return cause
	case phaseRetrying, phaseMisfit:
		s.noteRetry(in, cause)
	}
	return nil
}

// noteRetry logs why the sink is opened again, or keeps the reason for the build or repair that follows.
func (s *supervisor) noteRetry(in input, cause error) {
	switch log := s.set.log; {
	case in == inGap:
		s.why = cause.Error()
	case in == inFenced:
		log.Info("term refused, checking the lease", "reason", cause)
	case in == inMisfit:
		log.Warn("tables are of another version than the view", "error", cause)
	case errors.Is(cause, sink.ErrLost):
		log.Error("sink lost documents, opening it again", "error", cause)
	case errors.Is(cause, errUnsettled), errors.Is(cause, errNotLive):
		log.Warn("asking the sink which generation is live", "error", cause)
	default:
		s.set.interrupted = cause
	}
}
