package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/vectors"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/views"
)

// tidyEvery is how often the vectors that no generation needs are deleted.
const tidyEvery = 3 * time.Second

// vectorKind is the embedders and the vector store. The projectors of views use them.
func vectorKind() kindEntry {
	return kindEntry{
		open: func(_ context.Context, h *host) (kind.Service, error) {
			tidy := func(ctx context.Context) error {
				return h.vectors().tidy(ctx, func(view string) bool { return h.state.get().view(view).wanted != nil })
			}
			return kind.Service{Jobs: []func(context.Context) error{tidy}}, nil
		},
		Check: probeEmbedders,
		Adopt: func(running, next *config.Config) { running.Embedders = next.Embedders },
	}
}

// localVectors maintains the vector store of a node, in either role.
type localVectors struct {
	cfg       *config.Config // for its privacy section
	stores    *stores.Stores
	state     *stateStore
	embedders *vectors.Set
	log       *slog.Logger
}

func (h *host) vectors() localVectors {
	return localVectors{cfg: h.Config, stores: h.Stores, state: h.state, embedders: h.embedders, log: h.Logger}
}

// forProjectors returns projectors.Config.Vectors.
func (l localVectors) forProjectors() *projectors.Vectors {
	return &projectors.Vectors{Store: l.stores.Vectors, Embedders: l.embedders}
}

// tidy deletes the vectors of removed views and of retired generations, until ctx ends. deployed reports whether a view
// may still run on any node.
func (l localVectors) tidy(ctx context.Context, deployed func(view string) bool) error {
	failed := false
	for backoff.Sleep(ctx, tidyEvery) == nil {
		spaces, err := l.stores.Vectors.Spaces()
		for _, space := range spaces {
			if !needsVectors(l.state.get().view(space.View), deployed(space.View), space.Hash) {
				l.log.Info("deleting vectors that no generation needs", "view", space.View, "embedding_hash", space.Hash)
				err = errors.Join(err, l.stores.Vectors.Drop(space))
			}
		}
		if err != nil && !failed {
			l.log.Warn("unused vectors not deleted, trying again", "error", err)
		}
		failed = err != nil
	}
	return context.Cause(ctx)
}

// needsVectors reports whether a view may write vectors of an embedding hash again. A node keeps all vectors of a view
// that runs elsewhere, because the view may return.
func needsVectors(v deployedView, deployed bool, hash string) bool {
	if len(v.projectors) == 0 {
		return deployed || v.prepared != nil
	}
	return hasEmbedding(v.wanted, hash) || hasEmbedding(v.preparedView(), hash) || slices.ContainsFunc(v.projectors, func(p *runner) bool {
		hashes, known := p.EmbeddingHashes()
		return !known || !isHeld(p.duty) || slices.Contains(hashes, hash)
	})
}

func hasEmbedding(v *views.View, hash string) bool {
	return v != nil && v.Embedding() != nil && v.Embedding().Hash() == hash
}

// Optional omits the vector store from the report of an erasure if it has no counts and no remaining data.
func (localVectors) Optional() {}

// Find implements erasure.Eraser. It names the embedders that receive personal data.
func (l localVectors) Find(context.Context, privacy.Subject) (f erasure.Found, err error) {
	for _, v := range l.state.get().viewsInUse() {
		if len(personalPaths(l.cfg, l.stores.Registry, v)) > 0 {
			f.Left = append(f.Left, fmt.Sprintf("embedder %s has received personal data of view %s; ask its operator whether it keeps texts",
				v.Embedding().Embedder, v.Name()))
		}
	}
	slices.Sort(f.Left)
	f.Left = slices.Compact(f.Left)
	return f, nil
}

// Erase implements erasure.Eraser. A vector does not show whose data it has, so Erase removes every vector whose text
// is no longer in the mirror.
func (l localVectors) Erase(ctx context.Context, who privacy.Subject) (erasure.Found, error) {
	f, err := l.Find(ctx, who)
	if err != nil {
		return f, err
	}
	l.embedders.Forget()
	spaces, err := l.stores.Vectors.Spaces()
	if err != nil {
		return f, err
	}
	var impersonal []vectors.Space
	inUse := l.state.get().viewsInUse()
	for _, space := range spaces {
		i := slices.IndexFunc(inUse, func(v *views.View) bool { return v.Name() == space.View && hasEmbedding(v, space.Hash) })
		switch {
		case i < 0:
			err = l.stores.Vectors.Drop(space)
		case !slices.ContainsFunc(inUse[i].Schemas(), mayBePersonal(l.stores)):
			impersonal = append(impersonal, space)
		default:
			err = l.sweep(ctx, space, inUse[i])
		}
		if err != nil {
			return f, err
		}
	}
	return f, l.stores.Vectors.Purge(ctx, impersonal)
}

// sweep deletes the vectors of a view whose texts have changed. The projectors do that too, but may be behind or stopped.
func (l localVectors) sweep(ctx context.Context, space vectors.Space, v *views.View) (err error) {
	m := l.stores.Mirror
	snapshot, err := m.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	loaded := !slices.ContainsFunc(v.Tables(), func(oid uint32) bool { return !m.Loaded(oid) })
	composer, template := v.Composer(), v.Embedding().Template()
	composer.SetContext(ctx)
	return l.stores.Vectors.Sweep(ctx, space, snapshot.Progress().Offset, func(id string) (none vectors.Digest) {
		defer composer.Reset()
		key, err := v.Key(id)
		if err != nil || !loaded {
			return none
		}
		d, err := composer.Compose(snapshot, key)
		if err != nil || d.Body == nil { // a vector whose text is unknown must go, too
			return none
		}
		return vectors.DigestOf(template.Text(d.Body))
	})
}
