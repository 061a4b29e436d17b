package projectors

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

// errReplaced ends a replay during which the view's definition changed. The new generation was filled from the mirror,
// so it has what the replay would have written.
var errReplaced = errors.New("the view's definition has changed meanwhile, and all its documents were written anew")

// writeRequest asks an updater to write documents from the present rows, although no event affects them. It must not
// be changed after it was sent, because the updater may read it after the sender has left.
type writeRequest struct {
	ids   []string
	keys  [][]byte               // root keys of more documents
	fresh map[string]freshVector // from a vectorPass; may be nil

	// replay is the context of the Replay that made the request, or nil. Its documents are written without reading the
	// journal, so the result counts only them.
	replay context.Context
	def    *definition // that the keys of a replay belong to
}

func (q writeRequest) size() int { return len(q.ids) + len(q.keys) }

// writeResult is the answer to a writeRequest.
type writeResult struct {
	tallied
	generation sink.Generation // that was written to
	err        error
}

// Refresh composes and writes the documents with these ids again, in a round of the live generation, as if an event had
// affected them. It deletes a document that should no longer exist, or whose id the view cannot produce. It returns
// when each is applied or parked; after an error some may not be.
func (r *Runner) Refresh(ctx context.Context, ids []string) error {
	if err := r.askRefresh(ctx, ids); err != nil {
		return fmt.Errorf("refresh %d documents of %s: %w", len(ids), r.projector.cfg.Name, err)
	}
	return nil
}

func (r *Runner) askRefresh(ctx context.Context, ids []string) error {
	ctx, cancel, err := r.projector.mailbox.whileFollowed(ctx)
	if err != nil {
		return err
	}
	defer cancel()
	stale, view := r.Stale(), r.Definition().View
	if i := slices.IndexFunc(ids, func(id string) bool { return stale.Has(view.TenantOf(id)) }); i >= 0 {
		return staleError(ids[i])
	}
	return r.projector.mailbox.write(ctx, writeRequest{ids: ids}).err
}

// write passes a request to the live updater, and returns its answer.
func (m *mailbox) write(ctx context.Context, q writeRequest) writeResult {
	done := make(chan writeResult, 1)
	err := m.post(ctx, func(l *liveLoop) (err error) {
		result := writeResult{err: errPaused}
		if !l.paused() {
			result, err = l.u.write(l.at, q)
		}
		done <- result
		return err
	})
	if err != nil {
		return writeResult{err: err}
	}
	select {
	case result := <-done:
		return result
	case <-ctx.Done():
		if len(done) > 0 { // the answer may be the reason why the context is done
			return <-done
		}
		return writeResult{err: context.Cause(ctx)}
	}
}

// write writes the requested documents. It returns an error beside the result only if the updater cannot continue.
func (u *updater) write(ctx context.Context, q writeRequest) (writeResult, error) {
	if q.fresh != nil {
		u.vectors.fresh = q.fresh
		defer func() { u.vectors.fresh = nil }()
	}
	run, before := u.runRound, u.pool.tally.read()
	if q.replay != nil {
		run = u.writeReplayed
	}
	u.requested = q
	err := run(ctx)
	u.requested = writeRequest{}
	if err != nil {
		u.endIfUncertain()
	}
	result := writeResult{u.pool.tally.since(before), u.generation, err}
	if errors.Is(err, errStalled) {
		result.err = fmt.Errorf("%w for %v", err, u.set.cfg.StallMax)
	}
	switch {
	case q.replay == nil:
		return result, u.handleRoundError(ctx, err)
	case stops(err), errors.Is(err, errCannotFollow):
		return result, fmt.Errorf("replay: %w", err)
	}
	return result, nil
}

// writeReplayed runs only the requested part of a round. It moves neither the updater's position nor the watermark.
func (u *updater) writeReplayed(ctx context.Context) error {
	if !u.requested.def.is(u.def) {
		return errReplaced
	}
	ctx, cancel := bind(ctx, u.requested.replay)
	defer cancel()
	r := &round{u: u}
	defer u.pool.resetRetries() // writes that were given up are not repeated
	defer r.close()
	if err := r.addRequested(ctx); err != nil || !r.working() {
		return err
	}
	return u.pool.drain()
}

// addRequested hands the requested documents to the pool.
func (r *round) addRequested(ctx context.Context) (err error) {
	q := &r.u.requested
	if q.size() == 0 {
		return nil
	}
	if err = r.begin(ctx); err == nil && q.replay == nil {
		err = r.overwrite(ctx)
	}
	if err != nil {
		return err
	}
	for _, key := range q.keys {
		if err := r.u.pool.add(key); err != nil {
			return err
		}
	}
	for _, id := range q.ids {
		if key, own := RootKey(r.u.def.View, id); own {
			err = r.emit(key)
		} else {
			err = r.u.pool.remove(id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// overwrite makes the round's documents replace changes by other programs, if the generation is an Overwriter. They
// replace versions up to the highest possible offset in the round's last batch. Every later event has a higher version.
func (r *round) overwrite(ctx context.Context) error {
	if _, ok := r.u.generation.(sink.Overwriter); !ok {
		return nil
	}
	end, last := r.end.Offset, r.u.set.journal.Head().Offset
	if last != end {
		batch, err := r.u.read(ctx, end.Sequence())
		if err != nil {
			return err
		}
		last = batch.Last()
	}
	if last == end { // otherwise later events of this batch have these versions
		r.u.pool.last = event.NewOffset(end.Sequence(), event.MaxBatchEvents-1)
	}
	return nil
}
