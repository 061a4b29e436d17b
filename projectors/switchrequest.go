package projectors

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/views"
)

// switchRequest is a request for another generation than the live one. If a fatal error has stopped the runner, the
// request starts it again with that generation. The zero value means that no caller has made a request.
type switchRequest struct {
	back     bool            // an older generation is requested, not a new one
	def      *definition     // of the new one; nil is the wanted one
	caller   context.Context // of Redefine; else nil
	progress Progress
	done     chan error // has room for one; nil if there is no request
	// claimed is closed by the Redefine for which the generation was prepared. It is nil except for Prepare.
	claimed <-chan struct{}

	allowMissing bool // see AllowMissing
	beside       bool // the live generation is followed meanwhile
	inPlace      bool // the live generation gets def, if it can
}

func (v switchRequest) why() string {
	switch {
	case v.back:
		return "a rollback was asked for"
	case v.def != nil:
		return "another definition was asked for"
	}
	return "a rebuild was asked for"
}

func (v switchRequest) input() input {
	if v.def != nil {
		return inRedefine
	}
	return inRebuild
}

func (v switchRequest) kind() Kind {
	if v.back {
		return KindRollback
	}
	return KindRebuild
}

func (v switchRequest) doing() string {
	if v.back {
		return "going back to an older generation"
	}
	return "building a generation"
}

// make builds or opens the requested generation, and keeps it up to date until its switch is open. Readers do not see it.
// Every generation is made here: the first one, and those of Rebuild, Redefine, Prepare and Rollback.
func (v switchRequest) make(ctx context.Context, gs *generationSet) (*updater, error) {
	if err := gs.fence(ctx); err != nil { // open does not fence a view that belongs to another deployment
		return nil, err
	}
	gs.status.change.begin(v.kind())
	gs.refused.Store(nil)
	var u *updater
	var err error
	if v.back {
		u, err = gs.reopen(ctx, v.progress)
	} else {
		u, err = gs.build(ctx, v.definition(gs), v.progress)
	}
	if err != nil {
		return nil, err
	}
	if err := v.finish(ctx, gs, u); err != nil {
		v.giveUp(ctx, gs, u)
		return nil, err
	}
	return u, nil
}

// finish takes the steps between the last document of a generation and its promotion.
func (v switchRequest) finish(ctx context.Context, gs *generationSet, u *updater) (err error) {
	open, _, _ := v.isOpen(gs, u.def)
	if open { // otherwise rows may still be corrected
		err = gs.checkComplete(ctx, u, v)
	}
	if err == nil && v.beside && !v.back {
		if err = u.embedBeforePromotion(ctx); err == nil && open && u.vectors != nil {
			err = gs.checkComplete(ctx, u, v) // more documents may have been parked
		}
	}
	if err == nil {
		err = gs.prepare(ctx, u)
	}
	if stillOpen, _, _ := v.isOpen(gs, u.def); err == nil && (!open || !stillOpen) {
		err = v.awaitSwitch(ctx, gs, u)
	}
	return err
}

// definition returns the definition of the new generation.
func (v switchRequest) definition(gs *generationSet) *definition {
	if v.def != nil {
		return v.def
	}
	return gs.wanted.Load()
}

// replaces reports whether the requested definition needs a new generation, given the served definition.
func (v switchRequest) replaces(served *definition) bool {
	return !v.def.is(served) && (!v.inPlace || !v.def.continues(served))
}

// asked reports whether there is a request.
func (v switchRequest) asked() bool { return v.done != nil }

// giveUp removes, or puts back, what make has returned.
func (v switchRequest) giveUp(ctx context.Context, gs *generationSet, u *updater) {
	if v.back {
		gs.putBack(ctx, u)
		return
	}
	gs.abandon(ctx, u)
}

// answer returns the result to the caller that made the request. Only the first answer counts.
func (v switchRequest) answer(err error) {
	if v.done == nil {
		return
	}
	select {
	case v.done <- err:
	default:
	}
}

// endsWith reports whether the runner gives up a request after an error that it would otherwise retry. It does so if
// the caller's context has ended, or if the definition no longer fits its tables.
func (v switchRequest) endsWith(err error) bool {
	return v.asked() && err != nil && (v.caller != nil && v.caller.Err() != nil || errors.Is(err, views.ErrMisfit))
}

// await returns the answer to a request that the runner has taken.
func (v switchRequest) await(ctx context.Context) error {
	select {
	case err := <-v.done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
