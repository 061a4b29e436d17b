package projectors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/vectors"
	"github.com/lanternist/lanternist/store/mirror"
)

const (
	// passPage is how many pending documents are embedded and then written together.
	passPage = 256
	// passEvery is the minimum interval between the starts of two passes. Each pass queries the sink.
	passEvery = 100 * time.Millisecond
)

// vectorPass gives the pending documents of a generation their vectors. It only reads the parts of the updater that do
// not change, so it may run in another goroutine.
type vectorPass struct {
	*updaterVectors
	set     *generationSet
	def     *definition
	letters letterbox
	live    bool // a load suspends tenants, instead of ending the updater
	// write runs a round of the updater with the request.
	write func(context.Context, writeRequest) writeResult
	// wait blocks before a failed step is repeated.
	wait func(context.Context, time.Duration) error
	done int64 // documents
}

func (u *updater) newPass(write func(context.Context, writeRequest) writeResult) *vectorPass {
	return &vectorPass{updaterVectors: u.vectors, set: u.set, def: u.def, letters: u.letters, live: u.live, write: write, wait: backoff.Sleep}
}

// startPasses keeps the vectors of the live generation current until stopPasses. It may be called again meanwhile.
func (u *updater) startPasses(ctx context.Context) {
	v := u.vectors
	if v == nil || v.stop != nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	pass := u.newPass(u.set.mailbox.write)
	running.Go(func() { pass.follow(ctx) })
	v.stop = func() {
		cancel()
		running.Wait()
	}
}

// stopPasses ends the passes, and withdraws the vector watermark, which is only valid for this generation.
func (u *updater) stopPasses() {
	if v := u.vectors; v != nil && v.stop != nil {
		v.stop()
		v.stop = nil
		u.set.vectors.watermark.reset(mirror.Progress{})
	}
}

// follow runs a pass at once, and then whenever a document was marked. It moves the vector watermark, until ctx ends.
func (p *vectorPass) follow(ctx context.Context) {
	state := &p.set.vectors
	p.marked.Store(true)
	state.fallBehind()
	for {
		mark, changed := p.set.watermark.Progress() // read before marked, which all writes up to mark have set
		began := time.Now()
		if !p.marked.Swap(false) {
			state.watermark.advance(mark)
			select {
			case <-changed:
			case <-state.marked:
			case <-ctx.Done():
				return
			}
			continue
		}
		if p.run(ctx) != nil { // it fails only when ctx has ended
			return
		}
		state.watermark.advance(mark)
		state.passed(began, p.marked.Load)
		if p.marked.Load() && backoff.Sleep(ctx, passEvery-time.Since(began)) != nil {
			return
		}
	}
}

// embedBeforePromotion gives a new generation its vectors while the live one serves searches, if the two have different
// embedding hashes. The second pass covers the texts that changed during the first.
func (u *updater) embedBeforePromotion(ctx context.Context) error {
	gs := u.set
	live := gs.served.Load().View.Embedding()
	if u.vectors == nil || live == nil || live.Hash() == u.vectors.space.Hash {
		return nil
	}
	gs.status.change.enter(StepEmbedding)
	total := int64(0)
	if now := gs.status.change.progress(); now != nil {
		total = now.Total
	}
	gs.status.change.count(0, total)
	ctx, fail := context.WithCancelCause(u.start(ctx))
	defer u.stopSaving()
	defer fail(nil)
	pass := u.newPass(nil)
	pass.write = func(ctx context.Context, q writeRequest) writeResult {
		result, err := u.write(ctx, q)
		if err != nil {
			fail(err)
		}
		gs.status.change.count(pass.done, max(pass.done, total))
		return result
	}
	pass.wait = func(ctx context.Context, d time.Duration) error {
		if err := u.catchUp(ctx); err != nil { // so that the journal need not keep the events of an outage
			return err
		}
		return backoff.Sleep(ctx, d)
	}
	for range 2 {
		if err := pass.run(ctx); err != nil {
			return fmt.Errorf("embed generation %d: %w", u.info.Number, err)
		}
		if err := u.catchUp(ctx); err != nil {
			return fmt.Errorf("embed generation %d: catch up: %w", u.info.Number, err)
		}
	}
	gs.status.change.stepDone()
	return nil
}

// run gives each pending document its vector or a dead letter. It repeats every step that fails.
func (p *vectorPass) run(ctx context.Context) error {
	if err := p.repeat(ctx, p.expectModel); err != nil {
		return err
	}
	var failed error // may be an error of p.wait, which must not cause a retry
	err := p.repeat(ctx, func() error {
		if failed = p.sweep(ctx); errors.Is(failed, vectors.ErrPostponed) {
			return failed
		}
		return nil
	})
	return cmp.Or(err, failed)
}

// sweep visits each pending document once, and makes searches see the results. If the embedder postpones texts, it
// returns that error after the last page, so that they do not delay the others.
func (p *vectorPass) sweep(ctx context.Context) (postponed error) {
	for after, more := "", true; more; {
		var ids []string
		err := p.repeat(ctx, func() (err error) {
			if ids, err = p.holder.Pending(ctx, after, passPage); err != nil {
				return fmt.Errorf("list pending documents: %w", err)
			}
			if err = p.page(ctx, ids); errors.Is(err, vectors.ErrPostponed) {
				postponed, err = err, nil
			}
			return err
		})
		if err != nil {
			return err
		}
		if more = len(ids) == passPage; more {
			after = ids[len(ids)-1]
		}
	}
	return cmp.Or(p.repeat(ctx, func() error { return p.holder.ShowWrites(ctx) }), postponed)
}

// repeat calls do until it succeeds. Status shows its error, but the state of the runner does not change.
func (p *vectorPass) repeat(ctx context.Context, do func() error) error {
	state, waits := &p.set.vectors, backoff.New(p.set.cfg.Backoff)
	defer func() {
		if waits.Attempts() > 0 { // otherwise the failure is that of an enclosing call
			state.setFailure(p, nil)
		}
	}()
	for {
		err := do()
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err == nil && waits.Attempts() > 0:
			p.set.log.Info("vectors are computed again", "attempts", waits.Attempts()+1)
			return nil
		case err == nil:
			return nil
		case waits.Attempts() == 0:
			p.set.log.Warn("vectors wait, retrying", "error", err)
		}
		state.setFailure(p, err)
		if err := p.wait(ctx, waits.Next()); err != nil {
			return err
		}
	}
}

// expectModel makes the embedder compare its model with the one that has computed the stored vectors.
func (p *vectorPass) expectModel() error {
	reference, err := p.Store.Reference(p.space)
	if reference != nil {
		p.Embedders.Expect(p.settings, reference)
	}
	return err
}

// page gives some pending documents their vectors. If the embedder fails, it still writes those that have a result.
func (p *vectorPass) page(ctx context.Context, pending []string) error {
	if len(pending) == 0 {
		return nil
	}
	faultpoint.Hit(p.set.cfg.Name, "vectors", "listed")
	ids, texts, err := p.compose(ctx, pending)
	if err != nil || len(ids) == 0 {
		return err
	}
	fresh, failure := p.results(ctx, ids, texts)
	if failure != nil {
		ids = slices.DeleteFunc(ids, func(id string) bool { return fresh[id].Values == nil && fresh[id].Refusal == nil })
	}
	if len(ids) == 0 {
		return failure
	}
	faultpoint.Hit(p.set.cfg.Name, "vectors", "embedded")
	p.done += int64(len(ids))
	if err := p.write(ctx, writeRequest{ids: ids, fresh: fresh}).err; err != nil {
		return fmt.Errorf("write %d documents with their vectors: %w", len(ids), err)
	}
	faultpoint.Hit(p.set.cfg.Name, "vectors", "written")
	return failure
}

// compose returns the present texts of some documents. It leaves out dead letters and stale tenants.
func (p *vectorPass) compose(ctx context.Context, pending []string) (ids, texts []string, err error) {
	snapshot, err := p.set.mirror.Snapshot(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("take a snapshot: %w", err)
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	if err := p.set.stillLoaded(p.def); err != nil && !p.live {
		return nil, nil, err
	}
	// After a crash, the sink can have later versions than the mirror, and would ignore the writes.
	if head := p.set.firstHead.Load(); head != nil && snapshot.Progress().Offset < *head {
		return nil, nil, ErrMirrorNotReady
	}
	composer := p.def.View.Composer()
	composer.SetContext(ctx)
	for _, id := range pending {
		_, parked, err := p.set.letters.Parked(ctx, p.letters.name, id)
		if err != nil {
			return nil, nil, err
		}
		if parked || p.live && p.set.stale.Load().Has(p.def.View.TenantOf(id)) {
			continue
		}
		text := "" // the updater deletes a document without a key, and parks one that cannot be composed
		if key, err := p.def.View.Key(id); err == nil {
			d, err := composer.Compose(snapshot, key)
			if err == nil {
				text = p.text(d)
			} else if sink.Class(err) != sink.Permanent {
				return nil, nil, fmt.Errorf("compose %s: %w", id, err)
			}
		}
		composer.Reset()
		ids, texts = append(ids, id), append(texts, text)
	}
	return ids, texts, nil
}

// results returns a vector or a refusal for each text, by id. It embeds only the texts that the store lacks.
// With an error of the embedder, it may return some results.
func (p *vectorPass) results(ctx context.Context, ids, texts []string) (map[string]freshVector, error) {
	done, err := p.Store.TakeTurn(ctx, p.space) // the runner of another sink may need the same texts
	if err != nil {
		return nil, err
	}
	defer done()
	fresh := make(map[string]freshVector, len(ids))
	var missing []string
	for i, id := range ids {
		if texts[i] == "" {
			continue
		}
		v := freshVector{digest: vectors.DigestOf(texts[i])}
		if v.Values, err = p.Store.Find(p.space, id, v.digest); err != nil {
			return nil, err
		}
		if fresh[id] = v; v.Values == nil && !slices.Contains(missing, texts[i]) {
			missing = append(missing, texts[i])
		}
	}
	if len(missing) == 0 {
		return fresh, nil
	}
	results, err := p.embed(ctx, missing)
	if results == nil {
		return nil, err
	}
	for i, id := range ids {
		if at := slices.Index(missing, texts[i]); at >= 0 {
			fresh[id] = freshVector{results[at], fresh[id].digest}
		}
	}
	return fresh, err
}

// embed calls the embedder. The store remembers the vectors, also those that came before an error.
func (p *vectorPass) embed(ctx context.Context, texts []string) ([]vectors.Result, error) {
	probed, err := p.Embedders.Probe(ctx, p.settings)
	if err != nil {
		return nil, err
	}
	reference, err := p.Store.Reference(p.space)
	if err == nil && reference == nil {
		err = p.Store.SetReference(p.space, probed)
	}
	if err != nil {
		return nil, err
	}
	results, err := p.Embedders.Documents(ctx, p.settings, texts)
	if errors.Is(err, vectors.ErrChanged) { // any of the vectors may be of the other model
		return nil, err
	}
	shortened := 0
	for i, r := range results {
		if r.ReducedBatch > 0 {
			p.set.log.Warn("batches were reduced because the embedder refused larger ones; set batch to its limit",
				"setting", "embedders."+p.settings.Embedder+".batch", "texts", r.ReducedBatch)
		}
		if r.Shortened {
			shortened++
		}
		if r.Values != nil {
			p.Store.Remember(p.space, vectors.DigestOf(texts[i]), r.Values)
			p.set.vectors.embedded.Add(1)
		}
	}
	if shortened > 0 {
		p.set.log.Warn("texts were shortened because the embedder refused them; lower embedding.max_bytes", "texts", shortened)
	}
	return results, err
}
