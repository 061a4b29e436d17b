package folds

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
)

// ErrNotReady means that a mirror does not have the load of the event store that a fold's table was built from.
var ErrNotReady = errors.New("the event store is not loaded")

// readRecords returns the stored records, by name.
func readRecords(ctx context.Context, store control.Store) (map[string]record, error) {
	records := map[string]record{}
	err := store.List(ctx, keyRecord, func(key string, value []byte) error {
		var r record
		if err := jsonrecord.Decode(value, jsonrecord.First, &r); err != nil || !Owns(r.OID) {
			return errors.Join(fmt.Errorf("%s is damaged: %q", key, value), err)
		}
		records[strings.TrimPrefix(key, keyRecord)] = r
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read folds: %w", err)
	}
	return records, nil
}

// Copy builds the table of a fold in a mirror that follows the journal of another process, which has built it before.
// schema is the table's registered definition. The journal's derived events keep the table current. Copy writes nothing
// to the control store.
func Copy(ctx context.Context, f *envelopes.Fold, schema *row.Schema, store control.Store, m *mirror.Mirror) error {
	records, err := readRecords(ctx, store)
	if err != nil {
		return err
	}
	r := records[f.Name]
	if r.OID != schema.OID || r.Hash != f.Hash() {
		return fmt.Errorf("fold %s is declared differently on the leader: give this node the leader's files", f.Name)
	}
	if !r.isOf(m) {
		return ErrNotReady
	}
	if err := m.DropTable(schema.OID); err != nil { // it may be the rest of an interrupted copy
		return err
	}
	if err := m.StartLoad(schema, []mirror.LoadRange{{}}); err != nil {
		return err
	}
	l, err := (&table{Fold: f, schema: schema}).fill(ctx, m, r.Events)
	if err != nil {
		return fmt.Errorf("fold %s: %w", f.Name, err)
	}
	if !r.isOf(m) {
		return ErrNotReady
	}
	return l.finish(ctx, m, l.point)
}

// Registered returns a set of the declared folds whose tables are among registered definitions. It serves only for Fill,
// Has and Schemas.
func Registered(declared []*envelopes.Fold, registered []*row.Schema) *Set {
	var tables []*table
	for _, schema := range registered {
		if f := Of(declared, schema); f != nil {
			tables = append(tables, &table{Fold: f, schema: schema})
		}
	}
	s := &Set{}
	s.tables.Store(&tables)
	return s
}

// Of returns the declared fold that has a table, or nil.
func Of(declared []*envelopes.Fold, table *row.Schema) *envelopes.Fold {
	for _, f := range declared {
		if Owns(table.OID) && f.Schema().QualifiedName() == table.QualifiedName() {
			return f
		}
	}
	return nil
}

// isOf reports whether a mirror has the load of the event store that the record names.
func (r record) isOf(m *mirror.Mirror) bool {
	state, _, err := m.LoadState(r.Events)
	return err == nil && state.Complete && state.LoadedAt == r.LoadedAt
}
