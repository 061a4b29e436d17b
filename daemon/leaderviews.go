package daemon

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// LeaderViews is what a Placer sees of the leader's deployment. It cannot change what is deployed. It is safe for
// concurrent use.
type LeaderViews struct {
	Stores     *stores.Stores
	Steps      *schedule.Scheduler // runs the steps of Placer.Due
	reconciler *reconciler
}

// Snapshot returns the views as they are now.
func (l *LeaderViews) Snapshot() Snapshot { return Snapshot{l.reconciler, l.reconciler.state.get()} }

// Epoch returns the epoch of the source.
func (l *LeaderViews) Epoch() string { return l.reconciler.runners.lineage.Epoch }

// DutyChanged makes the API read a view only if this node holds its duty.
func (l *LeaderViews) DutyChanged(view string) { l.reconciler.runners.serving(view) }

// Snapshot has the views of one state.
type Snapshot struct {
	reconciler *reconciler
	now        *state
}

// Views returns the views that need a duty, ordered by name. A removed view needs it until its documents are deleted.
func (s Snapshot) Views() (list []PlacedView) {
	var names []string
	for _, left := range s.now.removed {
		names = append(names, left.View)
	}
	for _, v := range s.now.views {
		if v.wanted != nil || v.prepared != nil || len(v.projectors)+len(v.standbys) > 0 {
			names = append(names, v.name)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		list = append(list, s.View(name))
	}
	return list
}

// View returns the view with a name, or one without a definition.
func (s Snapshot) View(name string) PlacedView {
	v := s.now.view(name)
	placed := PlacedView{Name: name, Wanted: v.wanted, Sinks: v.sinks, of: s, deployed: v}
	for _, p := range v.projectors {
		placed.Projectors = append(placed.Projectors, p.Runner)
	}
	return placed
}

// UsedSinks returns the sinks of the projectors that run on this node.
func (s Snapshot) UsedSinks() (used []string) {
	for _, p := range s.now.projectors() {
		if isHeld(p.duty) && !slices.Contains(used, p.sink) {
			used = append(used, p.sink)
		}
	}
	return used
}

// NewestDefinition returns the highest ID of a table's definition that was compared with the views.
func (s Snapshot) NewestDefinition() uint32 { return s.now.tables.newest }

// Claims returns the source of the claims that a view gives.
func (s Snapshot) Claims(view string) (rules.ClaimsSource, error) {
	source, err := s.reconciler.state.claimsSource(view)
	// The state has a new definition of a table a moment before the projector pauses.
	if p := s.now.projector(source.Projector); p != nil {
		reasons, _ := s.reconciler.pauses.pauseOf(source.View, s.now)
		source, err = claimsOf(p, reasons)
	}
	// A follower composes claims from its mirror. It would also keep a refusal after the switch that ends it.
	if source.Stored != nil || err != nil && s.now.applying && s.now.view(view).phase() == phaseBuilding {
		err = rules.ErrClaimsPending
	}
	return source, err
}

// PlacedView is one view of a Snapshot.
type PlacedView struct {
	Name       string
	Wanted     *views.View // nil if the view was removed
	Sinks      []string
	Projectors []*projectors.Runner // of the leader; they run only while it holds the duty

	of       Snapshot
	deployed deployedView
}

// LatestIDs returns the IDs of the newest definitions of the wanted view's tables, by OID.
func (p PlacedView) LatestIDs() map[uint32]uint32 {
	ids := DefinitionIDs(p.Wanted)
	for oid := range ids {
		if latest := p.of.now.tables.latest[oid]; latest != nil {
			ids[oid] = latest.ID
		}
	}
	return ids
}

// NeedsLeader reports whether something about the view is to change.
func (p PlacedView) NeedsLeader() bool {
	v, r, now := p.deployed, p.of.reconciler, p.of.now
	changes := func(one *runner) bool {
		return !v.wants(one) || len(one.Paused()) > 0 || now.tables.follows && len(one.Stale().Paused) > 0
	}
	if phase := v.phase(); phase != phaseCurrent && phase != phaseBuilding || v.prepared != nil {
		return true
	}
	return now.preparation != nil && p.isGuarded() || !v.indexed || v.recompile || v.unfinished() ||
		slices.ContainsFunc(v.projectors, changes) ||
		slices.ContainsFunc(now.removed, func(left plan.Projector) bool { return left.View == v.name }) ||
		slices.ContainsFunc(v.wanted.Schemas(), func(s *row.Schema) bool { return !r.stores.Mirror.Loaded(s.OID) })
}

// isGuarded reports whether rules, claims or filters depend on the view.
func (p PlacedView) isGuarded() bool {
	r := p.of.reconciler
	return r.runners.access.RulesOf(p.Name) != nil || p.Wanted != nil && len(guardedFields(r.cfg, p.of.now, p.Wanted)) > 0
}

// IsSteady reports whether the projectors only follow the journal.
func (p PlacedView) IsSteady() bool {
	return p.deployed.switching == nil && !slices.ContainsFunc(p.Projectors, func(r *projectors.Runner) bool {
		s := r.Status()
		return s.State != projectors.StateRunning || s.Build != nil || r.Outdated() || r.RolledBack()
	})
}

// IsOpening reports whether a projector has not found its live generation yet.
func (p PlacedView) IsOpening() bool {
	return slices.ContainsFunc(p.deployed.projectors, func(r *runner) bool { return ownStatus(r).State == projectors.StateStarting })
}

// Locks returns the locks that keep other steps from changing the view's generations.
func (p PlacedView) Locks() (locks []string) {
	for _, r := range p.Projectors {
		locks = append(locks, generationsLock(r.Name()))
	}
	return locks
}

// AwaitStop blocks until the projectors have stopped. Duty.Held must report false by then.
func (p PlacedView) AwaitStop(ctx context.Context) error {
	steps := p.of.reconciler.steps
	steps.Wake()
	for _, r := range p.deployed.projectors {
		if err := steps.AwaitEnd(ctx, runLock(r.Name())); err != nil {
			return err
		}
		r.opened.Store(false)
	}
	return nil
}
