package projectors

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// Reachable is a generation that a read of the sink may reach.
type Reachable struct {
	// Declared is the definition that built it. It is nil if the generation has no text that can be parsed.
	Declared *views.Definition
	// View is that definition with the tables that it was built from. It is nil if these are not known.
	View *views.View
}

// Reachable returns the live generation, and during a promotion also its successor. It reports false until the live
// generation is known. The result must not be changed.
func (r *Runner) Reachable() ([]Reachable, bool) {
	if list := r.generations.reachable.Load(); list != nil {
		return *list, true
	}
	return nil, false
}

// setReachable records the live generation. built is true if def matches its definition and its tables.
func (gs *generationSet) setReachable(live sink.Info, def *definition, built bool) {
	var one Reachable
	if built {
		one = Reachable{Declared: def.View.Declared(), View: def.View}
	} else if defs, err := views.ParseStored("stored definition", live.Definition); err == nil && len(defs) == 1 {
		one.Declared = defs[0]
	}
	gs.reachable.Store(&[]Reachable{one})
	gs.reachableIsCurrent.Store(true)
}

// ReachableIsCurrent reports whether the runner has read the sink since Run was last called. Until then, Reachable may
// return the generations of an earlier call.
func (r *Runner) ReachableIsCurrent() bool { return r.generations.reachableIsCurrent.Load() }

// preview lets readers use a live generation of the wanted definition before it is opened. Opening needs writes, which a
// full or read-only sink may refuse for long. It reports whether the journal continues the generation's checkpoint.
func (gs *generationSet) preview(ctx context.Context, live sink.Info) (continues bool) {
	def := gs.wanted.Load()
	cp, found, err := def.Store.PeekCheckpoint(ctx, live.Number)
	if err != nil || !found {
		return false // opening the generation reports it
	}
	if !gs.reachableIsCurrent.Load() && def.built(live) {
		gs.stale.Store(cp.Stale)
		gs.status.live.Store(int64(live.Number))
		gs.setReachable(live, def, true)
	}
	return gs.holds(cp) == nil && gs.beforeGap(cp) == nil
}

// addReachable records a generation before it is promoted. undo removes it again.
func (gs *generationSet) addReachable(def *definition) (undo func()) {
	before := gs.reachable.Load()
	if before != nil {
		gs.reachable.Store(new(append(slices.Clip(*before), Reachable{Declared: def.View.Declared(), View: def.View})))
	}
	return func() { gs.reachable.Store(before) }
}

// RollbackTarget returns the view of the generation that Rollback tries first, or nil. It does no I/O.
func (r *Runner) RollbackTarget() *views.View {
	gs := r.generations
	for _, g := range gs.inventory.others() {
		if def := gs.knownDefinition(g.info).def; def != nil && gs.refusal(g.info, g.cp) == nil {
			return def.View
		}
	}
	return nil
}
