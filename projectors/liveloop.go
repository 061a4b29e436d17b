package projectors

import (
	"context"
	"errors"
	"sync"

	"github.com/lanternist/lanternist/mirror"
)

// liveLoop does the work of phaseFollowing and phasePaused.
type liveLoop struct {
	supervisor *supervisor
	ctx        context.Context // ends when no generation is followed any more
	f          *follower       // of the live generation; a handover replaces it
	at         context.Context // for work with f; see follower.start
}

// follow keeps the live generation up to date until the context is done or an error ends it.
func (s *supervisor) follow(ctx context.Context) (err error) {
	gs, from := s.set, s.follower.position
	ctx, cancel := context.WithCancelCause(ctx)
	l := &liveLoop{supervisor: s, ctx: ctx, f: s.follower, at: s.follower.start(ctx)}
	s.follower = nil
	var beside sync.WaitGroup
	defer beside.Wait()
	defer cancel(errNotFollowing)
	beside.Go(func() { gs.retireLeftovers(ctx) })
	beside.Go(func() { gs.watchSink(ctx) })
	gs.observers.open(l.f)
	l.f.reached()
	s.publish(stage{ctx: ctx})
	for err == nil || errors.Is(err, errPaused) {
		err = l.turn()
	}
	gs.observers.close(err)
	if gs.cfg.Repair && (errors.Is(err, ErrLost) || errors.Is(err, errNotLive)) {
		gs.watermark.reset(mirror.Progress{}) // until the sink's checkpoint is read
	}
	l.f.stop(ctx, ctx.Err() != nil)
	gs.mailbox.publish(stage{phase: s.phase}) // without ctx, so a caller that it ends does not find it again
	if l.f.position > from {
		s.waits.Reset()
	}
	return err
}

func (l *liveLoop) paused() bool { return l.supervisor.phase == phasePaused }

// turn does the next piece of work.
func (l *liveLoop) turn() error {
	f := l.f
	f.startPasses(l.ctx)
	if err := f.withdrawLive(l.at); err != nil {
		return err
	}
	progress, changed := f.set.mirror.Progress()
	reasons, pauses := f.set.pauses.get()
	switch {
	case l.paused() && len(reasons) > 0:
		return l.awaitTask(pauses)
	case l.paused():
		defer l.supervisor.publish(stage{ctx: l.ctx})
		return l.supervisor.apply(inDone, nil)
	case len(reasons) > 0:
		return l.supervisor.apply(inPause, nil)
	}
	return l.awaitRound(progress, changed, pauses)
}

// awaitTask runs the next task during a pause. It also returns when pauses is closed.
func (l *liveLoop) awaitTask(pauses <-chan struct{}) error {
	f, gs := l.f, l.f.set
	f.pool.resetRetries() // a round that ended early is not repeated
	gs.oldest.Store(0)
	l.supervisor.publish(stage{ctx: l.ctx})
	select {
	case work := <-gs.mailbox.tasks:
		return work(l)
	case <-gs.journal.Pressed(gs.generationName(f.info.Number)):
		return f.leaveJournal(l.at)
	case <-l.at.Done():
		return context.Cause(l.at)
	case <-pauses:
		return nil
	}
}

// awaitRound runs the next round or task. It also returns when pauses is closed. changed belongs to progress.
func (l *liveLoop) awaitRound(progress mirror.Progress, changed, pauses <-chan struct{}) (err error) {
	f := l.f
	if err := f.stillLoaded(); err != nil {
		return err
	}
	poll := f.resumeReady(l.ctx)
	behind := f.behind(progress)
	if !behind {
		f.set.oldest.Store(0)
	}
	var work task // runs after the rest
	compared := f.stale.compared
	resting, due := nextRound(f, progress, behind, changed)
	select {
	case <-due:
		if behind {
			work = func(l *liveLoop) error { return l.f.step(l.at) }
		}
	case work = <-f.set.mailbox.tasks:
	case result := <-compared:
		work = func(l *liveLoop) error { return l.f.finishComparing(result) }
	case <-poll:
	case <-pauses:
	case <-l.at.Done():
		err = context.Cause(l.at)
	}
	if resting.end(); work != nil {
		return work(l)
	}
	return err
}

// nextRound returns a channel that is closed when there may be a round to run. It also returns a rest, if the follower
// has begun one. changed belongs to progress.
func nextRound(f *follower, progress mirror.Progress, behind bool, changed <-chan struct{}) (*rest, <-chan struct{}) {
	if behind {
		return nil, closed
	}
	if resting := f.set.cfg.Dispatcher.admit(f, progress); resting != nil {
		return resting, resting.over
	}
	return nil, changed
}

var closed = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()
