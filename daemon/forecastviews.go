package daemon

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// migrateView does for one view what onTables and compileAgain do.
func (f *Forecast) migrateView(ctx context.Context, served *views.View) (*Effect, error) {
	now, next := f.state.get(), served
	if f.pauses.tablesChanged(served, now) {
		if compiled, refusal := f.compileNow(served, f.defs, now.tables); refusal != nil {
			f.state.setChecked(served, now.tables, follow.Refusal(refusal, f.pauses.shorten))
		} else if err := f.serve(ctx, compiled); err != nil {
			return nil, err
		} else {
			next = compiled
		}
	}
	return f.effect(served, next, f.baseline.Sinks, tableChanges(served, now.tables)), nil
}

// applyView does for one view what Daemon.Prepare and setTarget do.
func (f *Forecast) applyView(ctx context.Context, def *views.Definition, tables []*row.Schema) (*Effect, error) {
	served := f.state.get().view(def.Name).wanted
	next, edits, refusals := f.prepareView(def, served, tables)
	switch {
	case len(refusals) > 0:
		return &Effect{Outcome: ViewRefused, Reasons: refusals, Fix: "correct the view's file or the migration"}, nil
	case f.predictions[def.Name].Migration.Is(ViewUnknown):
		return &Effect{Outcome: ViewUnknown}, nil
	case served == nil:
		return &Effect{Outcome: ViewAdded}, nil
	}
	if err := f.serve(ctx, next); err != nil {
		return nil, err
	}
	var reasons []string
	for _, e := range edits {
		reasons = append(reasons, fmt.Sprintf("%s: %s (was: %s)", e.Path, cmp.Or(e.Now, "nothing"), cmp.Or(e.Was, "nothing")))
	}
	return f.effect(served, next, sinks.Configured(f.next), reasons), nil
}

// prepareView compiles a file, and compares it with the served view, which may be nil.
func (f *Forecast) prepareView(def *views.Definition, served *views.View, tables []*row.Schema) (_ *views.View, edits []plan.Edit, refusals []string) {
	defs := withPrecedents(f.state.get(), f.stores.Registry, def)
	compiled, err := CompileViews(f.next, defs, tables)
	if err != nil {
		return nil, nil, f.lines(err)
	}
	if served != nil && !compiled[0].Continues(served) {
		edits = plan.Differences(served.Outline(), compiled[0].Outline())
	}
	exposures := callers.ExposuresAfter(f.defs, []plan.ViewChange{{View: def.Name, Changes: edits}}, defs)
	return compiled[0], edits, append(callers.RefusedRules(compiled), exposures...)
}

// serve makes a view the wanted one, as if all of its projectors had switched to it.
func (f *Forecast) serve(ctx context.Context, v *views.View) error {
	now := f.state.update(func(next *state) {
		next.changeView(v.Name(), func(deployed *deployedView) { deployed.wanted, deployed.unfit = v, v.Unfit() })
	})
	return f.accept(ctx, v, now.tables)
}

// effect describes the step from the served view to the wanted one. changes are its reasons, unless the view pauses.
func (f *Forecast) effect(served, wanted *views.View, configured sinks.Names, changes []string) *Effect {
	now := f.state.get()
	catalog := now.tables.catalog(true)
	if reasons, hint := f.pauses.pauseOf(wanted, now); len(reasons) > 0 {
		found, problems := catalog.Conflicts(wanted)
		if len(problems) > 0 {
			hint = cmp.Or(hint, "change the migration, so that the table can be captured")
		}
		halts := slices.ContainsFunc(wanted.Schemas(), func(s *row.Schema) bool { return len(f.pauses.halted(wanted, now, s)) > 0 })
		return &Effect{
			Outcome: ViewPauses, Reasons: reasons, Fix: hint,
			Halted: halts && len(found.Open) == 0 && len(problems) == 0,
		}
	}
	e := &Effect{Outcome: ViewContinues}
	for _, sink := range configured.Of(wanted) {
		if !slices.Contains(f.baseline.Sinks.Of(served), sink) {
			e.Outcome, changes = ViewRebuilt, append(changes, "the view is new in "+sinks.Titles[sink])
		} else if !wanted.Continues(served) && !sinks.KeepsGeneration(sink, served, wanted, now.tables.follows) {
			e.Outcome = ViewRebuilt
		}
	}
	held := catalog.Held(wanted, now.tables.names, now.view(wanted.Name()).unfit)
	for _, tenant := range slices.Sorted(maps.Keys(held)) {
		e.Reasons = append(e.Reasons, fmt.Sprintf("tenant %s: %s", tenant, f.pauses.shorten(held[tenant])))
		if f.wasTenant(tenant) {
			e.Outcome, e.Tenants, e.Fix = ViewPauses, append(e.Tenants, tenant), "migrate all tenants alike, and make the view's file fit them"
		}
	}
	e.Reasons = append(e.Reasons, changes...)
	if e.Outcome == ViewRebuilt && len(e.Reasons) == 0 {
		e.Reasons = []string{"its tables or columns were replaced, or their values compare in another way"}
	}
	return e
}

// wasTenant reports whether the baseline has a schema. A new tenant that waits has no documents that could go stale.
func (f *Forecast) wasTenant(schema string) bool {
	return slices.ContainsFunc(f.baseline.Tables, func(s *row.Schema) bool { return s.Namespace == schema })
}

// tableChanges returns how the tables of a view have changed since it was compiled.
func tableChanges(v *views.View, tables tableSet) (changes []string) {
	for _, was := range v.Schemas() {
		list := []string{"table dropped"}
		if now := tables.latest[was.OID]; now != nil {
			list = schemas.Diff(was, now)
		} else if tables.replaced[was.OID] {
			list = []string{"table dropped and created again"}
		}
		for _, change := range list {
			changes = append(changes, was.QualifiedName()+": "+change)
		}
	}
	return changes
}

func (f *Forecast) lines(err error) []string {
	return strings.Split(f.pauses.shorten(err.Error()), "\n")
}
