package projectors

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/testing/faultpoint"
	"github.com/lanternist/lanternist/views"
)

// Overwriter is implemented by a Generation whose sink also counts the changes of others in a document's version. If a
// person changes or deletes a document, the sink gives it a higher version than it was written with. Until the next
// event, Write would then have no newer version.
type Overwriter interface {
	// Overwrite is like Write, but also replaces what the sink holds in a version up to last. The document then has
	// that version, or a higher one up to last.
	Overwrite(ctx context.Context, version, last event.Offset, docs []views.Document) ([]Failure, error)
}

// refreshRequest is a request of Refresh to the live follower.
type refreshRequest struct {
	ids   []string
	fresh map[string]freshVector // from a vectorPass; may be nil
	done  chan error             // has room for one
}

// Refresh composes and writes the documents with these ids again, in a round of the live generation, as if an event had
// affected them. It deletes a document that should no longer exist, or whose id the view cannot produce. It returns
// when each is applied or parked; after an error some may not be.
func (r *Runner) Refresh(ctx context.Context, ids []string) error {
	if err := r.askRefresh(ctx, ids); err != nil {
		return fmt.Errorf("refresh %d documents of %s: %w", len(ids), r.cfg.Name, err)
	}
	return nil
}

func (r *Runner) askRefresh(ctx context.Context, ids []string) error {
	live, err := r.followed(ctx)
	if err != nil {
		return err
	}
	stale, view := r.Stale(), r.Definition().View
	if i := slices.IndexFunc(ids, func(id string) bool { return stale.has(view.TenantOf(id)) }); i >= 0 {
		return staleError(ids[i])
	}
	return r.sendRefreshWhile(ctx, live, refreshRequest{ids: ids, done: make(chan error, 1)})
}

// sendRefresh passes a request to the live follower, and returns its answer.
func (r *Runner) sendRefresh(ctx context.Context, q refreshRequest) error {
	return r.sendRefreshWhile(ctx, ctx, q)
}

// sendRefreshWhile is sendRefresh, but gives up if following ends before the follower has taken the request.
func (r *Runner) sendRefreshWhile(ctx, following context.Context, q refreshRequest) error {
	select {
	case r.refreshes <- q:
	case <-following.Done():
		return context.Cause(following)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case err := <-q.done: // the follower always answers
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// refresh runs a round that writes the requested documents, and sends the result to Refresh.
func (f *follower) refresh(ctx context.Context, q refreshRequest) error {
	if q.fresh != nil {
		f.vectors.fresh = q.fresh
		defer func() { f.vectors.fresh = nil }()
	}
	f.refreshIDs = q.ids
	err := f.runRound(ctx)
	f.refreshIDs = nil
	if err != nil {
		f.endIfUncertain()
	}
	if errors.Is(err, errStalled) {
		q.done <- fmt.Errorf("%w for %v", err, f.set.cfg.StallMax)
	} else {
		q.done <- err
	}
	return f.handleRoundError(ctx, err)
}

// refresh hands the requested documents to the pool.
func (r *round) refresh(ctx context.Context) error {
	if len(r.f.refreshIDs) == 0 {
		return nil
	}
	if err := r.begin(ctx); err != nil {
		return err
	}
	if err := r.overwrite(ctx); err != nil {
		return err
	}
	view := r.f.def.View
	for _, id := range r.f.refreshIDs {
		key, err := view.Key(id)
		if err != nil || view.ID(key) != id {
			err = r.f.pool.remove(id)
		} else {
			err = r.emit(key)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// overwrite makes the round's documents replace changes by others, if the generation is an Overwriter. They replace
// versions up to the last one that belongs to the batch at which the round ends. Every later event has a higher
// version.
func (r *round) overwrite(ctx context.Context) error {
	if _, ok := r.f.generation.(Overwriter); !ok {
		return nil
	}
	end, last := r.end.Offset, r.f.set.journal.Head().Offset
	if last != end {
		batch, err := r.f.read(ctx, end.Sequence())
		if err != nil {
			return err
		}
		last = batch.Last()
	}
	if last == end { // otherwise later events of this batch have these versions
		r.f.pool.last = event.NewOffset(end.Sequence(), event.MaxBatchEvents-1)
	}
	return nil
}

// put writes documents to the sink, and passes those of the live generation to its observers.
func (w *worker) put(ctx context.Context, version event.Offset, documents []views.Document) ([]Failure, error) {
	f := w.follower
	if err := w.projector.confirmWrite(ctx, f.def.Store); err != nil {
		return nil, err
	}
	replaces, failures, err := w.send(ctx, version, documents)
	switch {
	case !f.live:
	case err == nil:
		w.projector.observers.wrote(version, replaces, documents, failures)
	case Class(err) != Permanent:
		f.uncertain.Store(true)
	}
	return failures, err
}

// send calls the sink, and returns the highest version that the documents replace. If the round requests that, they
// replace changes by others.
func (w *worker) send(ctx context.Context, version event.Offset, documents []views.Document) (event.Offset, []Failure, error) {
	f := w.follower
	if o, ok := f.generation.(Overwriter); ok && f.pool.last > version && !w.withdrawing {
		failures, err := o.Overwrite(ctx, version, f.pool.last, documents)
		return f.pool.last, failures, err
	}
	if f.live {
		faultpoint.Hit(w.projector.cfg.Name, "write")
		defer faultpoint.Hit(w.projector.cfg.Name, "wrote")
	}
	failures, err := f.generation.Write(ctx, version, documents)
	return version, failures, err
}
