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
	if p.cfg.Lease != nil {
		return p.cfg.Lease.Confirm(ctx)
	}
	return replaced(p.journal.Alone(ctx))
}

// confirmWrite is confirm for a write of documents. Without a lease, it rarely asks the journal.
func (p *projector) confirmWrite(ctx context.Context, store sink.Store) error {
	if p.cfg.Lease != nil {
		return p.cfg.Lease.Confirm(ctx)
	}
	return p.writerCheck.confirm(ctx, p.journal, store)
}

// isFenced reports whether an error means that the lease or its term was refused.
func (p *projector) isFenced(err error) bool {
	return p.cfg.Lease != nil && errors.Is(err, journal.ErrFenced)
}

// fencedInfos fences the sink, and then lists the generations. It does not fence a view whose live generation belongs
// to another deployment, because the two deployments would keep raising their terms against each other.
func (gs *generationSet) fencedInfos(ctx context.Context) ([]sink.Info, error) {
	infos, err := gs.infos(ctx)
	if err == nil {
		gs.preview(ctx, liveOf(infos))
	}
	if err != nil || gs.cfg.Lease == nil || gs.owned(liveOf(infos)) != nil {
		return infos, err
	}
	if err := gs.fence(ctx); err != nil {
		return nil, err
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
	err := gs.ask(ctx, "fence", func() error { return sink.Fence(ctx, def.Store, gs.cfg.Lease) })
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

// askConfirmed repeats an operation that changes the sink, as ask does. It confirms the lease before each attempt.
func (p *projector) askConfirmed(ctx context.Context, operation string, do func() error) error {
	return p.ask(ctx, operation, func() error {
		if err := p.confirm(ctx); err != nil {
			return err
		}
		return do()
	})
}
