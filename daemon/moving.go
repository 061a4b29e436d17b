package daemon

import (
	"context"
	"slices"
)

// resumeMoves finds the views that are to move to another sink and have no documents there yet. It adds projectors for
// their old sinks to the state, so that readers keep these as they do during an apply. It is called once, at the start.
func (rs *runners) resumeMoves(ctx context.Context) error {
	for _, left := range rs.state.get().removed {
		v := rs.state.get().view(left.View)
		if v.wanted == nil || slices.Contains(v.sinks, left.Sink) || rs.stores.Sinks.Find(left.Sink) == nil {
			continue
		}
		if !slices.ContainsFunc(v.sinks, func(sink string) bool { return rs.definitions.liveGeneration(ctx, v.wanted, sink).Number == 0 }) {
			continue
		}
		live := rs.definitions.liveGeneration(ctx, v.wanted, left.Sink)
		if live.Number == 0 {
			continue
		}
		old, err := rs.definitions.compileStored(live)
		if err != nil || old.Hash() != live.Hash || live.Binding != "" && old.Binding() != live.Binding {
			rs.log.Warn("view is not served from its old sink: its tables have changed", "projector", left.Name, "error", err)
			continue
		}
		if err := rs.definitions.index(ctx, old); err != nil {
			return err
		}
		p := rs.makeRunner(rs.definitions.place(old, left.Sink), false)
		p.resumed = true
		rs.state.update(func(next *state) {
			next.dropRemoved(p.Name())
			next.changeView(v.name, func(v *deployedView) { v.projectors = append(slices.Clip(v.projectors), p) })
		})
		rs.pauses.update(p)
	}
	return nil
}

// awaitsReplaced reports whether a projector must not run yet, because it is unknown which documents it replaces.
func awaitsReplaced(p *runner) bool {
	return slices.ContainsFunc(p.replaces, func(old *runner) bool {
		return (old.resumed || old.duty != nil) && !old.opened.Load() && !old.removed.Load()
	})
}
