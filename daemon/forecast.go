package daemon

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// Forecast predicts what a daemon does after a migration. It runs the daemon's compiler, pauser and adopter on a state
// without projectors, and stores nothing. Call Migrate before any other method.
type Forecast struct {
	compiler // with the settings of the baseline
	pauses   *pauser
	baseline Baseline
	next     *config.Config // that is to be applied

	defs        []*views.Definition // of the baseline
	predictions map[string]Prediction
}

// NewForecast returns the forecast of a daemon that runs with a baseline, and is to get another configuration.
func NewForecast(next *config.Config, b Baseline) *Forecast {
	c := compiler{cfg: b.running(next), stores: &stores.Stores{Control: emptyStore{}}, state: &stateStore{}}
	return &Forecast{
		compiler: c, pauses: &pauser{cfg: c.cfg, stores: c.stores, state: c.state},
		baseline: b, next: next, predictions: map[string]Prediction{},
	}
}

// Migrate starts with the baseline, and then reads the catalog, as if one transaction had made all changes since.
func (f *Forecast) Migrate(ctx context.Context, conn *pgx.Conn, withheld *cdc.ColumnMemory) error {
	if err := f.start(ctx); err != nil {
		return err
	}
	if err := f.observe(ctx, conn, withheld); err != nil {
		return err
	}
	for _, v := range f.state.get().wantedViews() {
		effect, err := f.migrateView(ctx, v)
		if err != nil {
			return err
		}
		f.predictions[v.Name()] = Prediction{View: v.Name(), Migration: effect}
	}
	return nil
}

// start puts the tables and views of the baseline into the state.
func (f *Forecast) start(ctx context.Context) (err error) {
	if f.defs, err = f.baseline.definitions(); err != nil {
		return err
	}
	if f.stores.Registry, err = schemas.Open(ctx, f.stores.Control); err != nil {
		return err
	}
	f.state.update(func(next *state) { next.tables.follows = config.HealingOf(f.cfg).Follows })
	tables, err := f.capture(ctx, f.baseline.Names, f.baseline.Tables)
	if err != nil {
		return err
	}
	for _, def := range f.defs {
		if compiled, misfit := f.compileViews([]*views.Definition{def}, tables); misfit != nil {
			f.predictions[def.Name] = Prediction{View: def.Name, Migration: &Effect{
				Outcome: ViewUnknown, Reasons: f.lines(misfit), Fix: "correct the view's file in a change without a migration",
			}}
		} else if err := f.serve(ctx, compiled[0]); err != nil {
			return err
		}
	}
	return nil
}

// Memory returns the names that the daemon gives to commands after the migration.
func (f *Forecast) Memory() follow.Memory { return memoryOf(f.cfg, f.state.get(), f.stores.Registry) }

// Apply applies the next configuration, with its views and the tables that names match. It returns the predictions of
// all earlier and present views, by name.
func (f *Forecast) Apply(ctx context.Context, defs []*views.Definition, names []string, tables []*row.Schema) ([]Prediction, error) {
	tables, err := f.capture(ctx, names, tables)
	if err != nil {
		return nil, err
	}
	for name, p := range f.predictions {
		p.Edited, p.Apply = true, &Effect{Outcome: ViewRemoved} // unless defs has it
		f.predictions[name] = p
	}
	for _, def := range defs {
		p := Prediction{View: def.Name, Migration: f.predictions[def.Name].Migration}
		p.Edited = !slices.ContainsFunc(f.defs, func(was *views.Definition) bool { return was.Name == def.Name && was.Source() == def.Source() })
		if p.Apply, err = f.applyView(ctx, def, tables); err != nil {
			return nil, err
		}
		if p.Migration.Is(ViewPauses) && p.Migration.Fix == "" {
			p.Migration.Fix = cmp.Or(p.Apply.Fix, "run `lanternist apply` after the migration")
		}
		if !p.Edited && !p.Migration.Is(ViewPauses) && p.Apply.Is(ViewContinues) {
			p.Apply = nil
		}
		f.predictions[def.Name] = p
	}
	list := slices.AppendSeq([]Prediction{}, maps.Values(f.predictions))
	slices.SortFunc(list, func(a, b Prediction) int { return strings.Compare(a.View, b.View) })
	return list, nil
}

// Caveats returns warnings about what may make a deployment differ from the predictions.
func (f *Forecast) Caveats() (warnings []kind.Problem) {
	warn := func(what, fix string) {
		warnings = append(warnings, kind.Problem{Where: "migration", What: what, Fix: fix, Warning: true})
	}
	if b, now := f.baseline, f.next.Source; b.Mode != now.SchemaChange || !slices.Equal(b.Except, now.SchemaChangeExcept) || !slices.Equal(b.Excluded, now.ExcludeColumns) {
		warn("source.schema_change, schema_change_except or exclude_columns has changed; the prediction uses the saved settings",
			"deploy the setting first, in a change without a migration")
	}
	for _, s := range f.baseline.Tables {
		if f.state.get().tables.replaced[s.OID] {
			warn(fmt.Sprintf("table %s was dropped and created again, so it is loaded again", s.QualifiedName()),
				"if the migration does not do that, run it instead of loading the schema")
		}
	}
	return warnings
}

// emptyStore is a control.Store that discards what is written. The registry and the state keep their own copies.
type emptyStore struct{}

func (emptyStore) Get(context.Context, string) ([]byte, bool, error)              { return nil, false, nil }
func (emptyStore) Put(context.Context, string, []byte) error                      { return nil }
func (emptyStore) Delete(context.Context, string) error                           { return nil }
func (emptyStore) List(context.Context, string, func(string, []byte) error) error { return nil }
func (emptyStore) Close() error                                                   { return nil }
