package projectors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// JournalDistance is how many batches after an old journal's checkpoint a new journal must begin, so that a repair can
// keep the generation. Documents can be newer than their checkpoint, and the sink would refuse lower versions.
const JournalDistance = 1 << 24

// mayRepair reports whether the journal's next offsets are above all versions of a generation.
// It does not compare the checkpoint with the journal's end.
func (p *projector) mayRepair(cp sink.Checkpoint) bool {
	distant := p.cfg.Gap.Sequence() > cp.Offset.Sequence()+JournalDistance
	return cp.JournalID == p.journalID || distant
}

// rebinds reports whether a generation has the wanted definition, but is bound to tables from before a gap. Restoring a
// dump gives all tables new OIDs. The rules must be the same: with another locale, the comparison would miss
// differences in what a sink stores beside the documents.
func (gs *generationSet) rebinds(live sink.Info, cp sink.Checkpoint) bool {
	def := gs.wanted.Load()
	return def.hash == live.Hash && !def.built(live) && views.SameRules(def.binding, live.Binding) && gs.mayRepair(cp) &&
		(cp.Offset < gs.cfg.Gap || !gs.sameHistory(live.Epoch))
}

// discontinuity returns an errBuild if the journal does not lead from a checkpoint to the present rows.
func (gs *generationSet) discontinuity(ctx context.Context, live sink.Info, cp sink.Checkpoint) error {
	if !gs.sameHistory(live.Epoch) {
		return errBuild{fmt.Sprintf("the generation is of epoch %q, the source is of %q", live.Epoch, gs.cfg.Epoch)}
	}
	if err := gs.beforeGap(cp); err != nil {
		return err
	}
	if gs.interrupted != nil {
		return errBuild{gs.interrupted.Error()}
	}
	return gs.follows(ctx, cp)
}

// repair moves the checkpoint of the live generation across a discontinuity, and marks all tenants as stale. The
// updater then compares their documents.
type repair struct {
	set        *generationSet
	def        *definition
	generation sink.Generation
	info       sink.Info
	cp         sink.Checkpoint
}

// resolves reports whether cause is an errBuild that a repair can resolve without a build.
func (r *repair) resolves(cause error) bool {
	_, build := errors.AsType[errBuild](cause)
	return build && r.set.mayRepair(r.cp)
}

// stale returns the stale tenants of the checkpoint, and all others of the view.
func (r *repair) stale() *sink.Stale {
	was := cmp.Or(r.cp.Stale, &sink.Stale{})
	names := slices.Concat(was.Branches, r.def.View.Tenants())
	slices.Sort(names)
	all := &sink.Stale{Branches: slices.Compact(names), Foreign: was.Foreign, Since: map[string]time.Time{}}
	for _, name := range all.Branches {
		all.Since[name] = cmp.Or(was.Since[name], r.cp.Time, r.info.Created)
	}
	return all
}

// begin stores the binding, the checkpoint and the epoch, in that order. After a crash between them, the next process
// still finds the discontinuity, or the stale tenants.
func (r *repair) begin(ctx context.Context) error {
	gs, least := r.set, max(r.set.cfg.Gap, r.cp.Offset, r.cp.Round)
	// Wait until the mirror is past the gap, because before it the mirror has the old rows.
	if err := broadcast.Until(ctx, gs.mirror.Progress, func(at mirror.Progress) bool { return at.Offset >= least }); err != nil {
		return err
	}
	if err := r.relabel(ctx, r.info.Epoch); err != nil {
		return err
	}
	at, _ := gs.mirror.Progress()
	mark, _ := gs.watermark.Progress()
	r.cp = sink.Checkpoint{
		Offset: at.Offset, Round: at.Offset, Repaired: at.Offset, LSN: min(mark.LSN, at.LSN), JournalID: gs.journalID,
		Served: true, Time: time.Now().UTC(), Stale: r.stale(),
	}
	err := gs.askConfirmed(ctx, "save checkpoint", func() error {
		return r.generation.SaveCheckpoint(ctx, r.cp)
	})
	if err != nil {
		return err
	}
	faultpoint.Hit(gs.cfg.Name, "repair", "saved")
	gs.interrupted = nil
	gs.watermark.reset(mirror.Progress{LSN: r.cp.LSN})
	return r.relabel(ctx, gs.cfg.Epoch)
}

// relabel stores the definition's binding and an epoch, unless the generation has them.
func (r *repair) relabel(ctx context.Context, epoch string) error {
	if r.info.Binding == r.def.binding && r.info.Epoch == epoch {
		return nil
	}
	r.info.Binding, r.info.Definition, r.info.Epoch = r.def.binding, r.def.View.Stored(), epoch
	err := r.set.relabel(ctx, r.def, r.def, r.info)
	if err == nil {
		r.set.inventory.relabel(r.info)
	}
	return err
}
