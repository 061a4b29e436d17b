package daemon

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/internal/row"
)

// capture adds tables and their names to the state, and returns their registered definitions.
func (f *Forecast) capture(ctx context.Context, names []string, tables []*row.Schema) (registered []*row.Schema, err error) {
	registered = make([]*row.Schema, len(tables))
	for i, s := range tables {
		if registered[i], err = f.register(ctx, s); err != nil {
			return nil, err
		}
	}
	f.state.update(func(next *state) {
		next.tables = next.tables.with(registered...)
		next.tables.names, next.tables.configured = names, names
	})
	return registered, nil
}

// register returns the registered definition, with the unsent columns that the registry does not keep.
func (f *Forecast) register(ctx context.Context, s *row.Schema) (*row.Schema, error) {
	registered, err := f.stores.Registry.Register(ctx, s)
	if err != nil {
		return nil, err
	}
	complete := *registered
	complete.Unsent = s.Unsent
	return &complete, nil
}

// observe updates the state as a check of ingest.Tables.Watch does, but needs no publication.
func (f *Forecast) observe(ctx context.Context, conn *pgx.Conn, withheld *cdc.ColumnMemory) error {
	source, known := capture.SourceConfig(f.cfg), f.state.get().tables
	source.Columns = withheld
	all, err := ingest.ListTables(ctx, conn)
	if err != nil {
		return err
	}
	states, err := f.readStates(ctx, conn, source, known.captured(), all)
	if err != nil {
		return err
	}
	adopt := adopter{cfg: f.cfg, registry: f.stores.Registry, state: f.state}
	wanted, _ := adopt.Select(all)
	for _, t := range states {
		if t.Now == nil { // a dropped table is replaced in every mode
			wanted = append(wanted, t.Successors...)
		}
	}
	isCaptured := func(s *row.Schema) bool { return known.latest[s.OID] != nil }
	added, err := f.readStates(ctx, conn, source, slices.DeleteFunc(wanted, isCaptured), all)
	if err != nil {
		return err
	}
	refused := map[uint32]string{}
	for _, t := range added {
		if t.Now == nil || t.Problem != "" {
			refused[t.OID] = cmp.Or(t.Problem, "it has no column that is captured")
		} else if refusal := adopt.Admit([]*row.Schema{t.Now}); refusal != nil {
			refused[t.OID] = refusal.Error()
		} else {
			states = append(states, t)
		}
	}
	known = f.state.update(func(next *state) { next.tables, _ = next.tables.observed(states) }).tables
	adopt.Left(slices.DeleteFunc(all, isCaptured), refused)
	return nil
}

// readStates reads and registers the present definitions of tables. all is the result of ingest.ListTables.
func (f *Forecast) readStates(ctx context.Context, conn *pgx.Conn, source cdc.Config, tables, all []*row.Schema) (states []ingest.TableState, err error) {
	oids, byName := make([]uint32, len(tables)), map[string]*row.Schema{}
	for i, s := range tables {
		oids[i] = s.OID
	}
	for _, s := range all {
		byName[s.QualifiedName()] = s
	}
	shapes, err := cdc.LoadCapturedShapes(ctx, conn, source, oids)
	if err != nil {
		return nil, err
	}
	keyless, err := cdc.Uncapturable(ctx, conn, tables)
	if err != nil {
		return nil, err
	}
	for _, s := range tables {
		t := ingest.TableState{OID: s.OID, Name: s.QualifiedName()}
		if other := byName[t.Name]; other != nil && other.OID != s.OID {
			t.Successors = []*row.Schema{other}
		}
		if shape := shapes[s.OID]; shape != nil {
			if t.Now, err = f.register(ctx, shape.Definition); err != nil {
				return nil, err
			}
			t.Problem = cmp.Or(whyUnsent(shape, byName[t.Now.QualifiedName()] != nil), cdc.ExcludedKey(t.Now), keyless[s.OID])
		}
		states = append(states, t)
	}
	return states, nil
}

// whyUnsent returns why no publication can send all changes of a table, or "". listed reports that ingest.ListTables
// has it.
func whyUnsent(s *cdc.Shape, listed bool) string {
	switch name := s.Definition.QualifiedName(); {
	case s.PartitionOf != "":
		return fmt.Sprintf("%s is now a partition of %s: use that table in source.tables and in views", name, s.PartitionOf)
	case s.Unlogged != "":
		return fmt.Sprintf("partition %s of %s is unlogged, so its changes are not sent", s.Unlogged, name)
	case !listed:
		return name + " is now unlogged; Postgres refuses that migration for a published table"
	}
	return ""
}
