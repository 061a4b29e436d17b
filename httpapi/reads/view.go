package reads

import (
	"context"
	"sync/atomic"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// View is one view and the sinks that hold it.
type View struct {
	// Definition is the definition of the documents that are read by id and by lookup. If the view is in the cache, it
	// is that of the cache.
	Definition *views.View
	Cache      *CacheSink  // nil: the view does not go to the cache
	Search     *SearchSink // nil: the view does not go to the search sink
	// Postgres is the projector that writes the view into a Postgres database; nil when it does not go there. Cache and
	// Search may be read from there, too, and then have the same projector.
	Postgres Projector
	// PostgresDocuments reads what that projector has written, also if other sinks serve all reads.
	PostgresDocuments Documents
	// Added is set if the view was added while the server runs. Such a view does not keep the server from being ready
	// before it has documents.
	Added bool
}

// CacheSink is a view's documents in the cache and the projector that writes them.
type CacheSink struct {
	Documents Documents
	Projector Projector
}

// SearchSink is a view's documents in the search sink and the projector that writes them.
type SearchSink struct {
	Documents Searcher
	Projector Projector

	shown atomic.Pointer[position] // the newest position that the index is known to show
}

// Documents reads a view from the cache. It is *cache.Reader.
type Documents interface {
	Get(ctx context.Context, id string) (query.Document, error)
	Lookup(ctx context.Context, lookup, value, after string, limit int) (query.Page, error)
}

// Searcher reads a view from the search sink. It is *search.Store.
type Searcher interface {
	Get(ctx context.Context, id string) (query.Hit, bool, error)
	Search(ctx context.Context, q query.Query) (*query.Result, error)
}

// indexChecker is a Searcher whose index can lack values. It is *search.Store.
type indexChecker interface {
	CheckIndexed(ctx context.Context, q query.Query) (notes []string, err error)
}

// Replayer is what the API needs of a projector of any kind. It is a *projectors.Runner or a *stream.Projector.
type Replayer interface {
	Status() projectors.Status
	// Replay runs the events of a range again. It returns when that is done.
	Replay(ctx context.Context, what projectors.ReplayRange, progress func(projectors.ReplayResult)) (projectors.ReplayResult, error)
}

// Projector is what the API needs of a *projectors.Runner.
type Projector interface {
	Replayer
	// Watermark returns the position that readers of the documents can rely on, with a channel that is closed when it
	// changes.
	Watermark() (mirror.Progress, <-chan struct{})
	// Recheck makes the projector check whether its sink has lost data.
	Recheck()
	// Rebuild builds a new generation. It returns when that is live.
	Rebuild(ctx context.Context, progress projectors.Progress) error
	// Rollback makes the generation live again that was live before. It returns when that is done.
	Rollback(ctx context.Context, progress projectors.Progress) error
	// Retire removes all generations but the live one. It returns when that is done.
	Retire(ctx context.Context, progress projectors.Progress) error
}

// Name returns the name of the view.
func (v *View) Name() string { return v.Definition.Name() }

// Projectors lists the projectors of the view, by sink.
func (v *View) Projectors() map[string]Projector {
	all := map[string]Projector{}
	if v.Cache != nil && v.Cache.Projector != v.Postgres {
		all["cache"] = v.Cache.Projector
	}
	if v.Search != nil && v.Search.Projector != v.Postgres {
		all["search"] = v.Search.Projector
	}
	if v.Postgres != nil {
		all["postgres"] = v.Postgres
	}
	return all
}

// document is a document from either sink.
type document = query.Document

// reader returns the projector and the function for reading documents by id: those of the cache if the view is there.
func (v *View) reader() (Projector, func(ctx context.Context, id string) (document, error)) {
	if v.Cache != nil {
		return v.Cache.Projector, v.Cache.Documents.Get
	}
	return v.Search.Projector, func(ctx context.Context, id string) (document, error) {
		hit, ok, err := v.Search.Documents.Get(ctx, id)
		if err == nil && !ok {
			err = query.ErrNotFound
		}
		return document{ID: id, Body: hit.Source, Version: hit.Version, Definition: hit.Definition}, err
	}
}

// Redriver is a projector whose dead letters can be tried again. It is a *projectors.Runner or a *stream.Projector.
type Redriver interface {
	// Redrive tries letters of this projector again, in their order. When it returns, the letters that the sink has
	// accepted are gone.
	Redrive(ctx context.Context, letters []deadletter.Letter) error
}
