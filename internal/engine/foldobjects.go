package engine

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/row"
)

// foldPrefix begins the names of the objects of folds, also of those that are the tables of processes.
const foldPrefix = "fold."

// foldKind has the folds. A fold is added and changed together with the target of the views, because they are compiled
// with its table. It is removed when nothing uses the table any more.
func foldKind() kind {
	return kind{
		open: func(_ context.Context, h *host) (service, error) {
			k := &objectKind{name: strings.TrimSuffix(foldPrefix, "."), wanted: func(_ context.Context, t objectTarget) ([]*definition, error) {
				return foldDefinitions(h, t)
			}}
			return service{objects: []*objectKind{k}}, nil
		},
		adopt: func(running, next *config.Config) { running.Events.Folds = next.Events.Folds },
		describe: func(cfg *config.Config) (all []plan.Object, err error) {
			types, err := LoadContracts(cfg)
			if err != nil {
				return nil, err
			}
			declared, err := DeclaredFolds(cfg, types, nil)
			for _, f := range declared {
				all = append(all, describeFold(f))
			}
			return all, err
		},
	}
}

func describeFold(f *domain.Fold) plan.Object {
	return plan.Object{
		Name: foldPrefix + f.Name, Settings: []plan.Setting{{Name: "definition", Value: f.Hash()[:16]}},
		OnChange: "its table is built again, and then the views of it",
		Backlog:  plan.Backlog{Note: "the table " + f.Schema().QualifiedName()},
	}
}

// foldDefinitions returns the folds of a target. Their instances do nothing: they show that putFolds has done its work.
func foldDefinitions(h *host, t objectTarget) (all []*definition, err error) {
	declared, err := DeclaredFolds(t.cfg, h.contracts, t.tables)
	for _, f := range declared {
		all = append(all, &definition{
			Object: describeFold(f), value: f, ready: func(*state) bool { return h.folds.Has(f) },
			open: func(context.Context, opening) (*instance, error) { return &instance{}, nil },
		})
	}
	return all, err
}

// wantedFolds returns the folds among objects.
func wantedFolds(objects []deployedObject) (all []*domain.Fold) {
	for _, o := range objects {
		if o.wanted == nil {
			continue
		}
		if f, ok := o.wanted.value.(*domain.Fold); ok {
			all = append(all, f)
		}
	}
	return all
}

// putFolds adds and changes the wanted folds, and puts their tables into the state. It calls pause before a table gets
// rows that its views may not fit. The caller holds lockViews.
func putFolds(ctx context.Context, h *host, pause func()) error {
	for _, f := range wantedFolds(h.state.get().objects) {
		if err := h.folds.Put(ctx, f, h.pump.Do, func(s *row.Schema) {
			h.state.update(func(next *state) { next.tables = next.tables.with(s) })
			pause()
		}); err != nil {
			return err
		}
	}
	return nil
}

// isFoldFilling reports whether a plan adds or changes the fold of a table, and the table is not complete yet.
func isFoldFilling(p *plan.Plan, table *row.Schema, m *mirror.Mirror) bool {
	return !m.Loaded(table.OID) && slices.ContainsFunc(p.Objects, func(o plan.ObjectChange) bool {
		return o.Name == foldPrefix+table.Name && o.Action != plan.Remove
	})
}

// removeFolds removes the folds that are no longer configured, with their tables.
func removeFolds(r *reconciler, now *state) (due []step) {
	h := r.host
	for _, table := range now.tables.ofFolds() {
		if now.needsFold(table) {
			continue
		}
		due = append(due, step{name: "remove fold " + table.Name, locks: []string{lockViews}, run: func(ctx context.Context) error {
			if h.state.get().needsFold(table) { // the target has changed since the step was due
				return nil
			}
			if err := h.folds.Remove(ctx, table.Name, h.pump.Do); err != nil {
				return err
			}
			h.state.update(func(next *state) { next.tables = next.tables.without(table.OID) })
			return nil
		}})
	}
	return due
}

// needsFold reports whether the fold of a table is configured, or a process or a view still uses it.
func (s *state) needsFold(table *row.Schema) bool {
	return s.object(foldPrefix+table.Name).wanted != nil || s.object(processPrefix+table.Name).open != nil || s.userOf(table.OID) != ""
}
