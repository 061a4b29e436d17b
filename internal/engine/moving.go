package engine

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// resumeMoves finds the views that are to move to another sink and have no documents there yet. It adds projectors for
// their old sinks to the state, so that readers keep these as they do during an apply. It is called once, at the start.
func (d *Deployment) resumeMoves(ctx context.Context) error {
	for _, left := range d.state.get().removed {
		v := d.state.get().view(left.View)
		if v.wanted == nil || slices.Contains(v.sinks, left.Sink) || d.Sinks.Find(left.Sink) == nil {
			continue
		}
		if !slices.ContainsFunc(v.sinks, func(sink string) bool { return d.liveGeneration(ctx, v.wanted, sink).Number == 0 }) {
			continue
		}
		live := d.liveGeneration(ctx, v.wanted, left.Sink)
		if live.Number == 0 {
			continue
		}
		old, err := d.compileStored(live)
		if err != nil || old.Hash() != live.Hash || live.Binding != "" && old.Binding() != live.Binding {
			d.log.Warn("view is not served from its old sink: its tables have changed", "projector", left.Name, "error", err)
			continue
		}
		d.indexes.add(old)
		if err := d.indexes.ensure(ctx, d.Mirror); err != nil {
			return err
		}
		p, err := d.makeRunner(d.place(old, left.Sink), false)
		if err != nil {
			return err
		}
		p.resumed = true
		d.state.update(func(next *state) {
			next.dropRemoved(p.Name())
			next.changeView(v.name, func(v *deployedView) { v.projectors = append(slices.Clip(v.projectors), p) })
		})
		d.updatePauses(p)
	}
	return nil
}

// liveGeneration asks a sink for the live generation of a view. It returns the zero Info if no generation is live, or
// if the sink does not answer.
func (d *Deployment) liveGeneration(ctx context.Context, v *views.View, sink string) projectors.Info {
	ctx, cancel := context.WithTimeout(ctx, storedViewsTimeout)
	defer cancel()
	var store projectors.Store
	if redis := d.Sinks.Redis(); sink == sinks.Cache && redis != nil {
		store = redis.Store(anyCacheView{v})
	} else {
		store = d.place(v, sink).Store
	}
	generations, err := store.Generations(ctx)
	if err != nil {
		d.log.Warn("sink did not say what it holds", "view", v.Name(), "sink", sink, "error", err)
	}
	live, _ := sinks.LiveGeneration(generations)
	return live
}

// anyCacheView is a view that may have no cache section. Its store in Redis can only list generations.
type anyCacheView struct{ *views.View }

// Cache implements cache.View.
func (anyCacheView) Cache() *views.CacheOptions { return &views.CacheOptions{} }

// awaitsReplaced reports whether a projector must not run yet, because it is unknown which documents it replaces.
func (p *runner) awaitsReplaced() bool {
	return slices.ContainsFunc(p.replaces, func(old *runner) bool { return old.resumed && !old.opened.Load() && !old.removed.Load() })
}
