package sinks

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
)

// LiveGeneration returns the generation that readers see. It reports false if no generation is live.
func LiveGeneration(infos []sink.Info) (sink.Info, bool) {
	i := slices.IndexFunc(infos, func(info sink.Info) bool { return info.Live })
	if i < 0 {
		return sink.Info{}, false
	}
	return infos[i], true
}

const (
	// ownerTrusted is how long readers rely on an answer that the live generation is this deployment's. Only a rebuild
	// that an operator requests of another deployment changes that.
	ownerTrusted = 10 * time.Second
	// ownerAskLimit bounds the renewal of such an answer.
	ownerAskLimit = time.Second
)

// ownerGuard keeps readers from the generations that Projector.Admit refuses, in a sink whose answers do not name
// theirs. It is safe for concurrent use.
type ownerGuard struct {
	store   sink.Store
	circuit *sink.Circuit
	owned   func(sink.Info) error

	confirmed atomic.Pointer[time.Time] // when the live generation was last found to be this deployment's; may be nil
	renewing  atomic.Bool
}

// admit returns an error if the live generation belongs to another deployment, or if the sink has never told its owner.
func (g *ownerGuard) admit(ctx context.Context) error {
	at := g.confirmed.Load()
	if at == nil {
		return g.ask(ctx)
	}
	// One reader renews the answer early, so that the others need not wait.
	if age := time.Since(*at); age < ownerTrusted {
		if age < ownerTrusted/2 || !g.renewing.CompareAndSwap(false, true) {
			return nil
		}
		defer g.renewing.Store(false)
	}
	limited, cancel := context.WithTimeout(ctx, ownerAskLimit)
	defer cancel()
	if err := g.ask(limited); errors.Is(err, projectors.ErrForeign) || errors.Is(err, query.ErrUpgrading) || ctx.Err() != nil {
		return err // a reader that left learned nothing
	}
	// A sink that cannot list generations may still answer reads, and nothing can be promoted in it.
	g.confirmed.CompareAndSwap(at, new(time.Now()))
	return nil
}

// ask reads the owner from the sink. Without a live generation it returns nil, because the read then finds nothing.
func (g *ownerGuard) ask(ctx context.Context) error {
	began := time.Now()
	var infos []sink.Info
	err := g.circuit.Read(ctx, func() (err error) {
		infos, err = g.store.Generations(ctx)
		return err
	})
	if err != nil {
		return err
	}
	live, ok := LiveGeneration(infos)
	if err := g.owned(live); err != nil || !ok {
		g.confirmed.Store(nil)
		return err
	}
	g.confirmed.Store(&began)
	return nil
}

// guardedDocuments implements reads.Documents.
type guardedDocuments struct {
	documents reads.Documents
	guard     *ownerGuard
}

func (d guardedDocuments) Get(ctx context.Context, id string) (query.Document, error) {
	if err := d.guard.admit(ctx); err != nil {
		return query.Document{}, err
	}
	return d.documents.Get(ctx, id)
}

func (d guardedDocuments) Lookup(ctx context.Context, lookup, value, after string, limit int) (query.Page, error) {
	if err := d.guard.admit(ctx); err != nil {
		return query.Page{}, err
	}
	return d.documents.Lookup(ctx, lookup, value, after, limit)
}

// guardedSearcher implements reads.Searcher.
type guardedSearcher struct {
	*search.Store
	guard *ownerGuard
}

func (s guardedSearcher) Get(ctx context.Context, id string) (query.Hit, bool, error) {
	if err := s.guard.admit(ctx); err != nil {
		return query.Hit{}, false, err
	}
	return s.Store.Get(ctx, id)
}

func (s guardedSearcher) Search(ctx context.Context, q query.Query) (*query.Result, error) {
	if err := s.guard.admit(ctx); err != nil {
		return nil, err
	}
	return s.Store.Search(ctx, q)
}
