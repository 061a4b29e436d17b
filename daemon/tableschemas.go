package daemon

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/processes"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/daemon/used"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/schemas/listing"
)

// schemaAPI implements httpapi.Schemas.
type schemaAPI struct {
	rules      *events.Rules
	stores     *stores.Stores
	state      *stateStore
	reconciler *reconciler
}

// TableSchemas implements httpapi.Schemas.
func (a *schemaAPI) TableSchemas() []wire.TableSchema {
	known, tables := a.state.get().tables, []wire.TableSchema{}
	for _, s := range a.stores.Registry.Tables() {
		now, ok := known.latest[s.OID]
		if !ok || isLedger(s) {
			continue
		}
		t := describeTable(a.stores.Registry, s)
		t.Gone, t.Problem = now == nil, known.problems[s.QualifiedName()]
		for _, version := range a.stores.Registry.Versions(s.OID) {
			t.Personal = append(t.Personal, a.stores.Sealing.Rules.Columns(version, a.stores.Registry)...)
		}
		slices.Sort(t.Personal)
		t.Personal = slices.Compact(t.Personal)
		a.reconciler.pauses.describe(&t)
		tables = append(tables, t)
	}
	return tables
}

// Acknowledge implements httpapi.Schemas.
func (a *schemaAPI) Acknowledge(ctx context.Context, name string) ([]string, error) {
	return a.reconciler.acknowledge(ctx, name)
}

// EventTypes implements httpapi.Schemas.
func (a *schemaAPI) EventTypes() ([]listing.Entry, error) {
	captured, known := []*row.Schema{}, a.state.get().tables.latest
	for _, s := range a.stores.Registry.Tables() {
		if _, ok := known[s.OID]; ok && !folds.Owns(s.OID) && !isLedger(s) {
			captured = append(captured, s)
		}
	}
	derived, err := events.DerivedTypes(a.state.get().config, a.stores.Registry, captured)
	if processes.AnyOpen(a.state.get()) {
		derived = append(derived, processfile.Listing()...)
	}
	ofViews, viewErr := events.DocumentTypes(a.state.get().config, a.state.get().wantedViews())
	return listing.Join(listing.Declared(a.rules.Contracts()), derived, ofViews, listing.BuiltIn()), errors.Join(err, viewErr)
}

// describeTable returns a table with all of its versions.
func describeTable(registry *schemas.Registry, s *row.Schema) wire.TableSchema {
	t := wire.TableSchema{Table: s.QualifiedName(), OID: s.OID, Version: s.Version, Columns: len(s.Columns), Versions: []wire.SchemaVersion{}}
	var before *row.Schema
	for _, def := range registry.Distinct(s.OID) {
		v := wire.SchemaVersion{ID: def.ID, Version: def.Version, Table: def.QualifiedName(), Columns: []wire.SchemaColumn{}, Key: []string{}}
		for _, c := range def.Columns {
			v.Columns = append(v.Columns, wire.SchemaColumn{Name: c.Name, Type: c.Type.Name, NotNull: c.NotNull})
		}
		for _, i := range def.Key {
			v.Key = append(v.Key, def.Columns[i].Name)
		}
		if before != nil {
			v.Changes = schemas.Diff(before, def)
			if omitted := used.Omitted(def); !slices.Equal(omitted, used.Omitted(before)) {
				v.Changes = append(v.Changes, "unused columns: "+cmp.Or(strings.Join(omitted, ", "), "none"))
			}
		}
		before = def
		t.Versions = append(t.Versions, v)
	}
	return t
}
