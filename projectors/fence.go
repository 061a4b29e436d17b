package projectors

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
)

// errLeaseLost means that the lease itself is lost. A refusal by the sink or the dead letter store is not final,
// because the lease may only need a higher term.
var errLeaseLost = errors.New("the view has another holder")

// useTerm gives a store the term of the lease, so that even the store's readers never write without a term.
func (p *projector) useTerm(store sink.Store) {
	if p.cfg.Lease != nil {
		store.UseTerm(p.cfg.Lease.Term())
	}
}

// confirm returns an error if another process has replaced this one, or if that is unknown.
func (p *projector) confirm(ctx context.Context) error {
	if p.cfg.Lease == nil {
		return nil
	}
	return p.cfg.Lease.Confirm(ctx)
}

// isFenced reports whether an error means that the lease or its term was refused.
func (p *projector) isFenced(err error) bool {
	return p.cfg.Lease != nil && errors.Is(err, journal.ErrFenced)
}

// fencedInfos fences the sink, and then lists the generations. It does not fence a view whose live generation belongs
// to another deployment, because the two deployments would keep raising their terms against each other.
func (gs *generationSet) fencedInfos(ctx context.Context) ([]sink.Info, error) {
	infos, err := gs.infos(ctx)
	if err != nil || gs.cfg.Lease == nil || gs.owned(liveOf(infos)) != nil {
		return infos, err
	}
	fences := 1
	if gs.term.Load() == 0 && len(infos) > 0 && !gs.preview(ctx, liveOf(infos)) {
		fences = 2 // a daemon with another state may have used the same term, and the second fence raises it
	}
	for range fences {
		gs.fenced.Store(false)
		if err := gs.fence(ctx); err != nil {
			return nil, err
		}
	}
	return gs.infos(ctx) // the former holder may have changed them before the fence
}

// fence makes this process the only writer of the view in the sink, unless it has done so since the last open. It then
// counts the dead letters, which the former holder may have changed.
func (gs *generationSet) fence(ctx context.Context) error {
	if gs.cfg.Lease == nil || gs.fenced.Load() {
		return nil
	}
	def := gs.wanted.Load()
	faultpoint.Hit(gs.cfg.Name, "fence", "fencing")
	err := gs.ask(ctx, "fence", func() error { return gs.takeTerm(ctx, def.Store) })
	if gs.isFenced(err) {
		return fmt.Errorf("%w: %w", errLeaseLost, err)
	}
	if err != nil {
		return err
	}
	faultpoint.Hit(gs.cfg.Name, "fence", "fenced")
	gs.firstHead.Store(nil) // another process may have written documents since an earlier Run
	err = gs.repeat(ctx, "count dead letters", func() error { return gs.letters.Recount(ctx, def.View.Name()) })
	gs.fenced.Store(err == nil)
	return err
}

// unshared is implemented by a Lease that may be unable to find out whether another process has replaced this one.
type unshared interface{ Unshared() bool }

// takeTerm stores the lease's term in the sink.
func (gs *generationSet) takeTerm(ctx context.Context, store sink.Store) error {
	if used := gs.term.Load(); used != 0 {
		if err := gs.reviewTerm(ctx, store, used); err != nil {
			return err
		}
	}
	err := sink.Fence(ctx, store, gs.cfg.Lease)
	if err == nil {
		gs.term.Store(gs.cfg.Lease.Term())
	}
	return err
}

// reviewTerm raises the lease above a term that the runner has used, unless the sink still has all writes of that term.
// Then neither a late request nor a restored mark has the present term.
func (gs *generationSet) reviewTerm(ctx context.Context, store sink.Store, used uint64) (err error) {
	lease, whole := gs.cfg.Lease, false
	if err := lease.Confirm(ctx); err != nil {
		return err
	}
	if live := gs.shown.Load(); live != nil && *live != nil {
		if _, whole, err = (*live).Checkpoint(ctx); err != nil && repeatable(err) {
			return err
		}
	}
	if l, ok := lease.(unshared); ok && l.Unshared() {
		if err := store.Fence(ctx); errors.Is(err, journal.ErrFenced) { // only the sink can show that
			return displacedError{sink.Fatalf("stop one of the two daemons; to keep this one: lanternist rebuild "+gs.wanted.Load().View.Name(),
				"another process has taken this one's place: %s", err.Error()), gs}
		} else if err != nil {
			return err
		}
	}
	if whole {
		return nil
	}
	return lease.Raise(ctx, used)
}

// displacedError means that another daemon has stored a higher term.
type displacedError struct {
	error
	set *generationSet
}

func (e displacedError) Unwrap() error { return e.error }

// Corrected reports whether another deployment has made its generation live. The runner then stops with that reason.
func (e displacedError) Corrected(ctx context.Context) bool {
	infos, err := e.set.wanted.Load().Store.Generations(ctx)
	return err == nil && e.set.owned(liveOf(infos)) != nil
}

// leave is called when another process may write the view.
func (gs *generationSet) leave() {
	gs.term.Store(0)
	gs.wanted.Load().Store.Leave()
}

// askConfirmed repeats an operation that changes the sink, as ask does. It confirms the lease before each attempt.
func (p *projector) askConfirmed(ctx context.Context, operation string, do func() error) error {
	return p.ask(ctx, operation, func() error {
		if err := p.confirm(ctx); err != nil {
			return err
		}
		return do()
	})
}
