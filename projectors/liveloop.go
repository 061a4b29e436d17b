package projectors

import (
	"context"
	"errors"
	"sync"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
)

// liveLoop does the work of phaseFollowing and phasePaused.
type liveLoop struct {
	supervisor *supervisor
	ctx        context.Context // ends when no generation is followed any more
	u          *updater        // of the live generation; a handover replaces it
	at         context.Context // for work with u; see updater.start
}

// follow keeps the live generation up to date until the context is done or an error ends it.
func (s *supervisor) follow(ctx context.Context) (err error) {
	gs, from := s.set, s.updater.position
	ctx, cancel := context.WithCancelCause(ctx)
	l := &liveLoop{supervisor: s, ctx: ctx, u: s.updater, at: s.updater.start(ctx)}
	s.updater = nil
	var beside sync.WaitGroup
	defer beside.Wait()
	defer cancel(errNotFollowing)
	beside.Go(func() { gs.retireLeftovers(ctx) })
	beside.Go(func() { gs.watchSink(ctx) })
	gs.lost = nil
	gs.observers.open(l.u)
	l.u.reached()
	s.publish(stage{ctx: ctx})
	for err == nil || errors.Is(err, errPaused) {
		err = l.turn()
	}
	gs.observers.close(err)
	if errors.Is(err, sink.ErrLost) || errors.Is(err, errNotLive) {
		gs.watermark.reset(mirror.Progress{}) // until the sink's checkpoint is read
		gs.shown.Store(nil)
		gs.lost = l.u.def
	}
	l.u.stop(ctx, ctx.Err() != nil)
	gs.mailbox.publish(stage{phase: s.phase}) // without ctx, so that no caller gets the ended one again
	if l.u.position > from {
		s.waits.Reset()
	}
	return err
}

func (l *liveLoop) paused() bool { return l.supervisor.phase == phasePaused }

// turn runs one iteration of the loop.
func (l *liveLoop) turn() error {
	u := l.u
	u.startPasses(l.ctx)
	if err := u.withdrawLive(l.at); err != nil {
		return err
	}
	progress, changed := u.set.mirror.Progress()
	reasons, pauses := u.set.pauses.get()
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
	u, gs := l.u, l.u.set
	u.pool.resetRetries() // a round that ended early is not repeated
	gs.oldest.Store(0)
	l.supervisor.publish(stage{ctx: l.ctx})
	select {
	case work := <-gs.mailbox.tasks:
		return work(l)
	case <-gs.journal.Pressed(u.name):
		return u.leaveJournal(l.at)
	case <-l.at.Done():
		return context.Cause(l.at)
	case <-pauses:
		return nil
	}
}

// awaitRound runs the next round or task. It also returns when pauses is closed. changed signals a move of progress.
func (l *liveLoop) awaitRound(progress mirror.Progress, changed, pauses <-chan struct{}) (err error) {
	u := l.u
	if err := u.stillLoaded(); err != nil {
		return err
	}
	poll := u.resumeReady(l.ctx)
	behind := u.behind(progress)
	if !behind {
		u.set.oldest.Store(0)
	}
	var work task // runs after the updater's rest has ended
	compared := u.stale.compared
	resting, due := nextRound(u, progress, behind, changed)
	select {
	case <-due:
		if behind {
			work = func(l *liveLoop) error { return l.u.step(l.at) }
		}
	case work = <-u.set.mailbox.tasks:
	case result := <-compared:
		work = func(l *liveLoop) error { return l.u.finishComparing(result) }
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

// nextRound returns a channel that is closed when there may be a round to run. It also returns a rest, if the updater
// has begun one. changed signals a move of progress.
func nextRound(u *updater, progress mirror.Progress, behind bool, changed <-chan struct{}) (*rest, <-chan struct{}) {
	if behind {
		return nil, closed
	}
	if resting := u.set.cfg.Dispatcher.admit(u, progress); resting != nil {
		return resting, resting.over
	}
	return nil, changed
}

var closed = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()
