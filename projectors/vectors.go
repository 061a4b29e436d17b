package projectors

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/vectors"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/embedding"
)

// Vectors has what the runners of a process need to keep the vectors of documents current.
//
// A document is written with the vector of its present text, or without one and marked as pending. So no write waits for
// an embedder. The marks in the sink are the work queue of a vectorPass.
type Vectors struct {
	Store     *vectors.Store
	Embedders *vectors.Set
}

// updaterVectors is the part of an updater whose generation has vectors.
type updaterVectors struct {
	Vectors
	holder   sink.VectorHolder
	settings *embedding.Settings
	template *embedding.Template
	space    vectors.Space

	// marked is set after a document was written as pending, and before the watermark passes that write.
	marked atomic.Bool
	// fresh has the results that the running round writes, by document id. It is set between rounds.
	fresh map[string]freshVector
	stop  func() // ends the passes; nil unless they run
}

// freshVector is the embedder's result for a text.
type freshVector struct {
	vectors.Result
	digest vectors.Digest
}

// vectorsOf returns the vectors of a generation, or nil if it has none.
func (p *projector) vectorsOf(view *views.View, g sink.Generation) *updaterVectors {
	settings := view.Embedding()
	holder, ok := g.(sink.VectorHolder)
	if settings == nil || !ok || p.cfg.Vectors == nil {
		return nil
	}
	return &updaterVectors{
		Vectors: *p.cfg.Vectors, holder: holder, settings: settings, template: settings.Template(),
		space: vectors.Space{View: view.Name(), Hash: settings.Hash()},
	}
}

// text returns the text of a document, or "" if it needs no vector.
func (v *updaterVectors) text(d views.Document) string {
	if d.Body == nil {
		return ""
	}
	return v.template.Text(d.Body)
}

// size returns the bytes of one vector. v may be nil.
func (v *updaterVectors) size() int {
	if v == nil {
		return 0
	}
	return 4 * v.settings.Dimensions
}

// writeWithVectors is write for the composed documents, after it has set their vectors.
func (w *worker) writeWithVectors(ctx context.Context, version event.Offset) error {
	v := w.updater.vectors
	if v == nil {
		return w.write(ctx, version, w.documents)
	}
	entries := make([]vectors.Entry, len(w.documents))
	for i, d := range w.documents {
		entries[i] = vectors.Entry{ID: d.ID, Digest: vectors.DigestOf(v.text(d))}
		if fresh := v.fresh[d.ID]; fresh.digest == entries[i].Digest {
			entries[i].Values = fresh.Values
		}
	}
	if err := w.projector.repeat(ctx, "look up vectors", func() error { return v.Store.Update(v.space, version, entries) }); err != nil {
		return err
	}
	if len(v.fresh) > 0 {
		faultpoint.Hit(w.projector.cfg.Name, "vectors", "stored")
	}
	pending := false
	defer func() {
		if w.unembedded = nil; pending {
			v.marked.Store(true)
		}
		if pending && w.updater.live {
			w.projector.vectors.fallBehind()
		}
	}()
	for i, e := range entries {
		d, fresh := &w.documents[i], v.fresh[e.ID]
		switch {
		case e.Values != nil || e.Digest == vectors.Digest{}:
			d.Vector = embedding.Vector{Values: e.Values}
		case fresh.digest == e.Digest && fresh.Refusal != nil:
			if err := w.parkText(ctx, d.ID, version, fresh.Refusal); err != nil {
				return err
			}
		default:
			d.Vector, pending = embedding.Vector{Pending: true}, true
		}
	}
	return w.write(ctx, version, w.documents)
}

// parkText stores the dead letter of a refused text. The write that follows clears the document's pending mark, but
// keeps the letter. Any later write resolves the letter and marks the document as pending again.
func (w *worker) parkText(ctx context.Context, id string, version event.Offset, refusal error) error {
	if w.unembedded == nil {
		w.unembedded = map[string]bool{}
	}
	w.unembedded[id] = true
	reason := textError{fmt.Errorf("the document has no vector: %w", refusal)}
	return w.updater.letters.park(ctx, w.updater.def.View, views.Document{ID: id}, version, reason, 1)
}

// textError is the reason of a dead letter of the class deadletter.Unembedded.
type textError struct{ error }

// EmbeddingHashes returns the embedding hashes whose vectors the runner may still write: those of the configured
// definition and of the generations that it can continue. It reports false while these are not known. It does no I/O.
func (r *Runner) EmbeddingHashes() (hashes []string, known bool) {
	gs := r.generations
	defs, held := []*definition{gs.wanted.Load(), gs.served.Load()}, gs.inventory.list()
	for _, g := range held {
		found := gs.knownDefinition(g.info)
		if found.def != nil {
			defs = append(defs, found.def)
		} else if found.refusal == nil {
			return nil, false
		}
	}
	for _, def := range defs {
		if s := def.View.Embedding(); s != nil {
			hashes = append(hashes, s.Hash())
		}
	}
	return hashes, len(held) > 0
}
