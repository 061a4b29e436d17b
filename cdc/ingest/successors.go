package ingest

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
)

// successors finds, for each captured table that was renamed or is gone, the tables that have taken its names.
func (w *watcher) successors(ctx context.Context, states []TableState) error {
	former := map[uint32][]*row.Schema{}
	var all []*row.Schema
	for _, state := range states {
		for _, s := range w.registry.Lineage(state.OID) {
			if state.Now == nil || s.QualifiedName() != state.Now.QualifiedName() {
				former[state.OID], all = append(former[state.OID], s), append(all, s)
			}
		}
	}
	if len(all) == 0 {
		return nil
	}
	found, err := namedLike(ctx, w.conn, all)
	if err != nil {
		return err
	}
	for i := range states {
		for _, s := range found {
			same := func(old *row.Schema) bool { return old.QualifiedName() == s.QualifiedName() }
			if s.OID != states[i].OID && slices.ContainsFunc(former[states[i].OID], same) {
				states[i].Successors = append(states[i].Successors, s)
			}
		}
	}
	return nil
}

// namedLike returns the tables that have the names of others, with OID and name only.
func namedLike(ctx context.Context, conn *pgx.Conn, tables []*row.Schema) (found []*row.Schema, err error) {
	var namespaces, names []string
	for _, s := range tables {
		namespaces, names = append(namespaces, s.Namespace), append(names, s.Name)
	}
	rows, _ := conn.Query(ctx, `
		SELECT DISTINCT c.oid, n.nspname::text, c.relname::text
		  FROM unnest($1::text[], $2::text[]) AS wanted(namespace, name)
		  JOIN pg_namespace n ON n.nspname = wanted.namespace
		  JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = wanted.name
		 WHERE c.relkind IN ('r', 'p') AND c.relpersistence = 'p'`, namespaces, names) // ForEachRow returns the error
	var s row.Schema
	_, err = pgx.ForEachRow(rows, []any{&s.OID, &s.Namespace, &s.Name}, func() error {
		found = append(found, &row.Schema{OID: s.OID, Namespace: s.Namespace, Name: s.Name})
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("look for tables by their names: %w", err)
	}
	return found, nil
}

// replace captures the tables that have taken the names of captured ones that are gone.
func (w *watcher) replace(ctx context.Context, states []TableState) error {
	var gone []TableState
	var made []*row.Schema
	for i := range states {
		state := &states[i]
		if state.Now != nil {
			continue
		}
		state.Problem = fmt.Sprintf("table %s no longer exists: remove it and its views from the configuration and run `lanternist apply`", state.Name)
		at := slices.IndexFunc(state.Successors, func(s *row.Schema) bool { return s.QualifiedName() == state.Name })
		if at < 0 {
			continue
		}
		state.Problem = fmt.Sprintf("table %s was dropped and created again", state.Name)
		if next := state.Successors[at]; !w.admitted(next) {
			w.log.Warn("table was dropped and created again", "table", state.Name, "was", state.OID, "is", next.OID)
			gone, made = append(gone, *state), append(made, next)
		}
	}
	if len(made) == 0 {
		return nil
	}
	// The views of a dropped table must stop before the new table could be taken for it.
	if w.cfg.Gone != nil {
		w.cfg.Gone(gone)
	}
	defer w.Look()
	err := w.captureAgain(ctx, made)
	if err == nil || len(made) == 1 && ctx.Err() != nil {
		return err
	}
	// If one table cannot be captured, the others are captured all the same.
	for _, s := range made {
		if err := w.captureAgain(ctx, []*row.Schema{s}); err != nil {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			for i := range states {
				if states[i].Now == nil && states[i].Name == s.QualifiedName() {
					states[i].Problem = fmt.Sprintf("table %s was dropped and created again, but cannot be captured: %v", s.QualifiedName(), err)
				}
			}
		}
	}
	return nil
}

// captureAgain captures tables whose names were captured before. A name that a pattern includes is not added to the
// captured names.
func (w *watcher) captureAgain(ctx context.Context, tables []*row.Schema) error {
	captures, err := cdc.Captures(w.names)
	if err != nil {
		return err
	}
	all := slices.Clone(w.names)
	for _, s := range tables {
		if !captures(s) {
			all = append(all, cdc.TableNames([]*row.Schema{s})...)
		}
	}
	_, err = w.addTo(ctx, cdc.TableNames(tables), all)
	return err
}
