package projectors

import (
	"context"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/views"
)

// Waiting is a generation that is built, follows the journal, and waits for its switch.
type Waiting struct {
	View    *views.View
	LSN     pglogrepl.LSN // the generation has everything committed before it
	Refusal error         // the MissingError that would refuse its promotion now, or nil
	Number  int           // of the generation
}

// buildProgress returns Status.Build.
func (gs *generationSet) buildProgress() *BuildProgress {
	build, w := gs.status.change.progress(), gs.waiting.Load()
	if build != nil && w != nil && gs.hasRows(w.View) && gs.doubted(w.View, gs.mirror.Position()) == nil {
		build.Waiting = w
	}
	return build
}

// isOpen reports whether the switch of the requested generation is open. If it is not, one of the channels is closed
// when that may have changed.
func (v switchRequest) isOpen(gs *generationSet, def *definition) (open bool, claimed, changed <-chan struct{}) {
	if v.claimed != nil {
		select {
		case <-v.claimed:
		default:
			return false, v.claimed, nil
		}
	}
	if gs.cfg.Switch == nil {
		return true, nil, nil
	}
	open, changed = gs.cfg.Switch(def.View)
	return open, nil, changed
}

// awaitSwitch keeps a generation up to date until its switch is open, and then checks its documents.
func (v switchRequest) awaitSwitch(ctx context.Context, gs *generationSet, u *updater) error {
	gs.status.change.enter(StepWaiting)
	gs.log.Info("generation waits for its switch", "generation", u.info.Number)
	defer gs.waiting.Store(nil)
	at := u.start(ctx)
	defer u.stopSaving()
	var refusal error
	for letters := 0; ; {
		open, claimed, changed := v.isOpen(gs, u.def)
		if open {
			return gs.checkComplete(at, u, v)
		}
		_, moved := gs.mirror.Progress()
		if err := u.stillLoaded(); err != nil {
			return err
		}
		if err := u.catchUp(at); err != nil {
			return err
		}
		if now := gs.letters.Count(u.letters.name); now != letters { // a later backfill may correct the rows
			if letters, refusal = now, gs.findMissing(at, u, v); refusal != nil && !isRefusal(refusal) {
				return refusal
			}
		}
		if gs.waiting.Swap(&Waiting{u.def.View, u.mark.LSN, refusal, u.info.Number}) == nil && gs.cfg.Changed != nil {
			gs.cfg.Changed()
		}
		select {
		case <-moved:
		case <-claimed:
		case <-changed:
		case <-at.Done():
			return context.Cause(at)
		}
	}
}
