package projectors

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Limits of one call of Runner.Compose.
const (
	composeRowsMax  = 20_000
	composeBytesMax = 4 << 20
)

// ErrMirrorNotReady is wrapped by the error of Runner.Compose if the call may succeed after the mirror's next progress.
var ErrMirrorNotReady = errors.New("the mirror is not ready")

// Composed has documents that were composed from one snapshot of the mirror.
type Composed struct {
	Documents []views.Document // in the order of the ids; one that does not exist has no Body
	Progress  mirror.Progress  // of the snapshot
	Hash      string           // of the definition
}

// Compose returns the documents of ids as the live generation will have them when it reaches the mirror's progress. It
// does not use the sink, and does not wait.
//
// It fails unless the runner follows the live generation and can continue to do so, or is replacing an Unreadable one.
// The error wraps views.ErrTooLarge if the documents together have more than 20,000 rows or 4 MiB, and
// views.ErrEvaluate if one cannot be composed.
func (r *Runner) Compose(ctx context.Context, ids []string) (_ Composed, err error) {
	p := r.projector
	// All four are read before the snapshot and checked after it, so the checks hold for the snapshot.
	live, def := p.mailbox.stage.Load(), r.generations.served.Load()
	mark, _ := p.watermark.Progress()
	stale := r.Stale()
	snapshot, err := p.snapshotNow(ctx)
	if err != nil {
		return Composed{}, err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	if r.Standing() == Unreadable && def == r.generations.served.Load() {
		mark, stale = snapshot.Progress(), sink.Stale{} // no reader gets the documents of the sink
	} else if err := r.generations.checkLive(live, def); err != nil {
		return Composed{}, err
	}
	if len(p.paused()) > 0 {
		return Composed{}, errPaused
	}
	if err := p.checkTenants(def.View, ids, &stale, mark, snapshot); err != nil {
		return Composed{}, err
	}
	// After a crash, the sink can have documents from a later state than the mirror's.
	if at, head := snapshot.Progress().Offset, r.generations.firstHead.Load(); head != nil && at < *head {
		return Composed{}, fmt.Errorf("%w: it is at %s, and the journal was at %s at the start", ErrMirrorNotReady, at, *head)
	}
	composer := def.View.Composer() // not from the pool, because the caller keeps its memory
	composer.SetContext(ctx)
	docs, err := composer.ComposeWithin(snapshot, ids, composeRowsMax, composeBytesMax)
	if err != nil {
		return Composed{}, err
	}
	return Composed{Documents: docs, Progress: snapshot.Progress(), Hash: def.hash}, nil
}

// snapshotNow takes a snapshot unless the mirror is within a large transaction.
func (p *projector) snapshotNow(ctx context.Context) (*mirror.Snapshot, error) {
	ended, cancel := context.WithCancelCause(ctx)
	cancel(ErrMirrorNotReady) // Snapshot looks at the context only if it has to wait
	return p.mirror.Snapshot(ended)
}

// checkLive returns an error unless the runner still follows the live generation with this definition. A runner
// follows a generation only after the sink has confirmed it. During a promotion, readers of the sink may already see
// another definition.
func (gs *generationSet) checkLive(live *stage, def *definition) error {
	if _, step := gs.status.change.at(); step == StepPromoting {
		return errors.New("a generation is being promoted")
	}
	if live.ctx == nil || live.ctx != gs.mailbox.stage.Load().ctx || def != gs.served.Load() {
		return ErrNotRunning
	}
	return nil
}

// checkTenants returns an error unless the snapshot has the right rows for the tenants of some ids. stale and mark are
// from before the snapshot.
func (p *projector) checkTenants(v *views.View, ids []string, stale *sink.Stale, mark mirror.Progress, s *mirror.Snapshot) error {
	paused := p.pauses.ofBranches()
	for i, id := range ids {
		name := v.TenantOf(id)
		branch := v.Tenant(name)
		if branch == nil || i > 0 && name == v.TenantOf(ids[i-1]) {
			continue
		}
		if _, ok := paused[name]; ok || stale.Has(name) {
			return staleError(id)
		}
		if err := p.checkLoads(branch, mark); err != nil {
			return err
		}
		if table := p.doubted(branch, s.Progress().Offset); table != nil {
			return fmt.Errorf("%w: %s is being compared with the source", ErrMirrorNotReady, table.QualifiedName())
		}
	}
	return nil
}

// checkLoads returns an error if a table is being loaded, or was loaded after the watermark. The updater notices a load
// only between rounds. A load changes rows without a new offset, so two different documents would have one version.
func (p *projector) checkLoads(v *views.View, mark mirror.Progress) error {
	if !p.hasRows(v) {
		return errLoading
	}
	for _, oid := range v.Tables() {
		state, _, err := p.mirror.LoadState(oid)
		if err != nil {
			return err
		}
		if !state.Complete || state.LoadedAt > mark.LSN {
			return fmt.Errorf("a table was loaded again after %s: %w", mark.LSN, errReloaded)
		}
	}
	return nil
}
