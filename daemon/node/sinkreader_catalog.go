package node

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/httpapi/reads"
)

// catalog is what the control store has about the views. It is immutable.
type catalog struct {
	target   *shared.Target
	identity *identity.Record
	handler  http.Handler // for the epoch of identity
	names    []string     // sorted
	views    map[string]*view
}

// readCatalog publishes the stored views. It starts following new ones until life ends, and stops following removed ones.
func (r *sinkReader) readCatalog(life, ctx context.Context) error {
	target, err := shared.ReadTarget(ctx, r.options.Control)
	if err != nil || target == nil {
		return err
	}
	record, _, err := identity.Read(ctx, r.options.Control)
	if err != nil || record == nil {
		return err
	}
	before, next := r.catalog.Load(), &catalog{}
	if before != nil {
		*next = *before
	}
	next.target, next.identity = target, record
	if before == nil || before.identity.Source.Epoch() != record.Source.Epoch() {
		cfg := r.options.API
		cfg.Epoch = record.Source.Epoch()
		if next.handler, err = reads.NewReader(cfg, r.View, r.log); err != nil {
			return err
		}
	}
	if before != nil && before.target.Equal(target) {
		r.catalog.Store(next)
		return nil
	}
	return r.replaceViews(life, next, before != nil)
}

// replaceViews publishes a catalog with the views of its target. Its field views has those of the former target.
func (r *sinkReader) replaceViews(life context.Context, next *catalog, added bool) error {
	defs, err := next.target.Definitions()
	if err != nil {
		return fmt.Errorf("stored views: %w", err)
	}
	former := next.views
	next.views = make(map[string]*view, len(defs))
	for _, def := range defs {
		v := former[def.Name]
		if v == nil {
			v = &view{reader: r, name: def.Name, added: added}
		}
		v.wanted.Store(def)
		next.views[def.Name] = v
	}
	next.names = slices.Sorted(maps.Keys(next.views))
	r.catalog.Store(next)
	for name, v := range former {
		if next.views[name] == nil {
			v.stop()
		}
	}
	for name, v := range next.views {
		if former[name] == nil {
			var ctx context.Context
			ctx, v.stop = context.WithCancel(life)
			r.following.Go(func() { v.follow(ctx) })
		}
	}
	return nil
}
