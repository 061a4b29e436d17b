package projectors

import (
	"cmp"
	"context"
	"errors"
	"log/slog"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Results of phaseOpening.
var (
	errUnusable = errors.New("another generation is needed")
	errOutdated = errors.New("a rebuild is needed")
)

// open opens the live generation. With any goal but goalLive, it only finds out what the sink has.
func (s *supervisor) open(ctx context.Context) error {
	gs, continues := s.set, s.goal == goalLive
	if err := s.checkPause(); err != nil && !continues {
		return err
	}
	s.publish(stage{})
	// The journal keeps everything until the position from which to continue is known.
	gs.claims.retain(gs.cfg.Name, 0)
	u, err := gs.open(ctx)
	gs.claims.release(gs.cfg.Name)
	_, redefined := errors.AsType[errRedefined](err)
	build, unusable := errors.AsType[errBuild](err)
	switch {
	case err == nil && continues:
		gs.log.Info("generation opened", "generation", u.info.Number, "offset", u.position)
		s.updater = u
		return nil
	case err == nil:
		u.stop(ctx, false)
	case redefined && continues:
		return errOutdated
	case unusable && continues:
		s.why = build.reason
	case continues, gs.isFenced(err):
		return err
	}
	return cmp.Or(s.checkPause(), errUnusable)
}

// checkPause returns errPaused during a pause, unless a caller has requested the build. The definition may no longer
// fit its tables, and the pause may begin while they are already being loaded.
func (s *supervisor) checkPause() error {
	if len(s.set.paused()) > 0 && !s.goal.requested() {
		return errPaused
	}
	return nil
}

// load waits for the tables of the generation to build.
func (s *supervisor) load(ctx context.Context) error {
	gs, level := s.set, slog.LevelWarn
	if gs.status.live.Load() == 0 {
		level = slog.LevelInfo // as at the first start: no reader loses anything
	}
	gs.log.Log(ctx, level, s.request.doing(), "reason", s.why)
	making, cancel := bind(ctx, s.request.caller)
	defer cancel()
	if err := gs.waitForLoad(making, s.request.definition(gs), s.publish(stage{})); err != nil {
		return err
	}
	return s.checkPause()
}

// build makes the generation to promote.
func (s *supervisor) build(ctx context.Context) error {
	making, cancel := bind(ctx, s.request.caller)
	defer cancel()
	var u *updater
	err := s.interruptibly(making, func(making context.Context) (err error) {
		u, err = s.request.make(making, s.set)
		return cmp.Or(s.checkPause(), err)
	})
	if err == nil {
		s.updater = u
	} else if u != nil {
		s.request.giveUp(ctx, s.set, u)
	}
	return err
}

// promote sends readers to the generation that was built. Only ctx can end an attempt that has begun. While another
// client blocks the promotion, the context of the request's caller also ends the wait.
func (s *supervisor) promote(ctx context.Context) error {
	gs, u := s.set, s.updater
	making, cancel := bind(ctx, s.request.caller)
	defer cancel()
	keepReady := func(making context.Context) error { return gs.keepReady(making, u, s.request) }
	err := gs.whileBlocked(making, func() error {
		if s.phase == phaseBlocked {
			if err := s.interruptibly(making, keepReady); err != nil {
				return err
			}
			if err := s.apply(inDone, nil); err != nil {
				return err
			}
		}
		s.publish(stage{})
		err := gs.promote(ctx, u, s.request)
		if errors.Is(err, sink.ErrBlocked) {
			err = cmp.Or(s.apply(inBlocked, err), err)
			s.publish(stage{building: s.request.definition(gs)})
		}
		return err
	})
	if err != nil {
		s.updater = nil
		s.request.giveUp(ctx, gs, u)
		return err
	}
	gs.retireAfter(ctx)
	return nil
}
