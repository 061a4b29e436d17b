package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Reachable is like projectors.Runner.Reachable. StillLive confirms the result.
func (g *generation) Reachable() ([]projectors.Reachable, bool) {
	return []projectors.Reachable{{Declared: g.View.Declared(), View: g.View}}, true
}

// Reported returns the last report of the view's holder about this generation, or the zero value.
func (g *generation) Reported() reads.Position {
	p := g.placement
	holder := (*p.view.reader.positions.Load())[p.name]
	if holder.Generation != g.info.Number {
		return reads.Position{}
	}
	if cp := g.checkpoint.Load(); uint64(cp.Offset) < g.highest.Load() { // the report may count lost documents
		holder.Time = slices.MinFunc([]time.Time{holder.Time, cp.Time}, time.Time.Compare)
		holder.Current = slices.MinFunc([]time.Time{holder.Current, cp.Time}, time.Time.Compare)
	}
	return holder
}

// StillLive returns an error unless the live generation has the definition of this one. Redis and Elasticsearch answer
// from a promoted generation before the placement knows of it.
func (g *generation) StillLive(ctx context.Context) error {
	if g.placement.sink.Name == sinks.Postgres { // it calls Owned in each read
		return nil
	}
	infos, err := g.placement.lister.Generations(ctx)
	if err != nil {
		return err
	}
	if live, _ := sinks.LiveGeneration(infos); live.Hash != g.info.Hash && !g.is(live) {
		return fmt.Errorf("generation %d is no longer live: %w", g.info.Number, query.ErrUnavailable)
	}
	return nil
}

// Tenants reports false for a view with schemas, unless its holder has reported that all of them exist.
func (g *generation) Tenants() (_ views.Tenancy, gone []string, known bool) {
	tenancy, ok := g.View.Declared().Tenancy()
	holder, stale := g.Reported(), g.checkpoint.Load().Stale
	return tenancy, nil, !ok || holder.Generation != 0 && !holder.Withholds && (stale == nil || len(stale.Foreign) == 0)
}
