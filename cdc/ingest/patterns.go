package ingest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
)

// Adopter decides which new tables Watch captures. Its methods must not call methods of Tables other than Look.
//
// If it has a method Revision() int, Select is also called after the result of that has changed.
type Adopter interface {
	// Select is called with the result of ListTables after the catalog has changed. It returns the tables that should be
	// captured, and names in the form of cdc.Config.Tables that include them.
	Select(all []*row.Schema) (wanted []*row.Schema, names []string)
	// Admit returns an error if tables with these definitions must not be captured.
	Admit(tables []*row.Schema) error
	// Left is then called with the tables that are not captured, and with the reasons of the wanted ones, by OID.
	Left(tables []*row.Schema, refused map[uint32]string)
}

// adoptRetry is the time after which Watch tries refused tables again although the catalog has not changed.
const adoptRetry = 30 * time.Second

// adoption is the part of a watcher that finds new tables.
type adoption struct {
	Adopter             // may be nil
	done      time.Time // of the last search; zero if the catalog has changed since
	refused   map[uint32]string
	repeating bool
	revision  int // of the Adopter at the last search
}

// ListTables returns the tables of the database that a pattern can include, with OID and name only. Identity is 'n' for
// those without a key.
func ListTables(ctx context.Context, conn *pgx.Conn) ([]*row.Schema, error) {
	rows, _ := conn.Query(ctx, `
		SELECT c.oid, n.nspname::text, c.relname::text, c.oid IN (SELECT indrelid FROM pg_index WHERE indisprimary OR indisreplident)
		  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		 WHERE c.relkind IN ('r', 'p') AND c.relpersistence = 'p' AND NOT c.relispartition
		   AND n.nspname NOT IN ('pg_catalog', 'information_schema') ORDER BY c.oid`) // CollectRows returns the error
	tables, err := pgx.CollectRows(rows, func(r pgx.CollectableRow) (*row.Schema, error) {
		s, hasKey := &row.Schema{}, false
		err := r.Scan(&s.OID, &s.Namespace, &s.Name, &hasKey)
		if !hasKey {
			s.Identity = 'n'
		}
		return s, err
	})
	if err != nil {
		return nil, fmt.Errorf("list tables: %w", err)
	}
	return tables, nil
}

// withAdopted captures the new tables that the Adopter wants. If the check has captured any table, it is repeated once,
// so that a table and its replacement are reported together.
func (w *watcher) withAdopted(ctx context.Context, states []TableState) ([]TableState, error) {
	a := &w.adoption
	if revised, ok := a.Adopter.(interface{ Revision() int }); ok && revised.Revision() != a.revision {
		a.revision, a.done = revised.Revision(), time.Time{}
	}
	if a.Adopter == nil || !a.done.IsZero() && (len(a.refused) == 0 || time.Since(a.done) < adoptRetry) {
		return states, nil
	}
	all, err := ListTables(ctx, w.conn)
	if err != nil {
		return nil, err
	}
	wanted, names := a.Select(all)
	refused := w.adoptAll(ctx, slices.DeleteFunc(slices.Clone(wanted), w.admitted), names)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	a.done, a.refused = time.Now(), refused
	a.Left(slices.DeleteFunc(all, w.admitted), refused)
	if a.repeating || len(wanted) == 0 || len(w.captured.since) == len(states) {
		return states, nil
	}
	a.repeating = true
	defer func() { a.repeating = false }()
	return w.tables(ctx)
}

// adoptAll captures as many of the tables as it can, and returns the reasons of the others.
func (w *watcher) adoptAll(ctx context.Context, tables []*row.Schema, names []string) map[uint32]string {
	refused := map[uint32]string{}
	if len(tables) > 1 && w.adoptTables(ctx, tables, names) == nil {
		return refused
	}
	for _, s := range tables {
		if err := w.adoptTables(ctx, []*row.Schema{s}, names); err != nil && ctx.Err() == nil {
			if refused[s.OID] = err.Error(); w.adoption.refused[s.OID] != err.Error() {
				w.log.Warn("new table not captured", "table", s.QualifiedName(), "error", err)
			}
		}
	}
	return refused
}

func (w *watcher) adoptTables(ctx context.Context, tables []*row.Schema, names []string) error {
	if slices.ContainsFunc(tables, func(s *row.Schema) bool { return s.Identity == 'n' }) {
		return errors.New("it has no primary key and no replica identity index")
	}
	own := cdc.TableNames(tables)
	report, err := cdc.PreflightTables(ctx, w.source, own)
	if err != nil {
		return err
	}
	if err := errors.Join(report.Err(), w.adoption.Admit(report.Tables)); err != nil {
		return err
	}
	added := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(w.names, name) })
	if _, err := w.addTo(ctx, own, slices.Concat(w.names, added)); err != nil {
		return err
	}
	w.log.Info("new tables captured", "names", own)
	w.Look()
	return nil
}
