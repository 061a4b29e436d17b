package cdc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// Unwritable is a table whose application cannot update or delete rows, because the publication has the table.
type Unwritable struct {
	OID     uint32
	Table   string
	Why     string
	Fix     string // the SQL after which the table can be published
	Removed bool   // the table was taken out of the publication
	Remove  string // the SQL that takes it out of the publication; "" if the publication does not list it by name
}

// KeepWritable removes tables from the publication of cfg if the server refuses their updates and deletes. Such a table
// has lost its replica identity since it was published, or has got a partition without one. KeepWritable returns all
// such tables, including those that it may not or cannot remove.
func KeepWritable(ctx context.Context, conn *pgx.Conn, cfg Config) ([]Unwritable, error) {
	cfg = cfg.withDefaults()
	p, err := readPublication(ctx, conn, cfg.Publication)
	if err != nil {
		return nil, err
	}
	tables, err := unwritable(ctx, conn, cfg, p)
	if err != nil || !cfg.CreatePublication || p == nil || !p.ownedByUs {
		return tables, err
	}
	for i := range tables {
		if t := &tables[i]; t.Remove != "" {
			if err := changePublication(ctx, conn, &PublicationPlan{Publication: cfg.Publication, SQL: []string{t.Remove}}); err != nil {
				return tables, err
			}
			t.Removed = true
		}
	}
	return tables, nil
}

// unwritable returns the tables of a publication for which the server refuses updates or deletes.
func unwritable(ctx context.Context, conn *pgx.Conn, cfg Config, p *publication) (tables []Unwritable, err error) {
	if p == nil || !p.updates && !p.deletes || len(p.tables) == 0 {
		return nil, nil
	}
	problems, err := identityProblems(ctx, conn, cfg.Publication, p.tables)
	if err != nil {
		return nil, err
	}
	var refused []uint32
	for oid, problem := range problems {
		if problem.refused {
			refused = append(refused, oid)
		}
	}
	if len(refused) == 0 {
		return nil, nil
	}
	rows, _ := conn.Query(ctx, `
		SELECT c.oid, n.nspname, c.relname, c.relkind::text, EXISTS (SELECT FROM pg_publication_rel r WHERE r.prpubid = $2 AND r.prrelid = c.oid)
		  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = ANY($1::oid[]) ORDER BY 2, 3`, refused, p.oid) // ForEachRow returns the error
	var r catalogRelation
	var listed bool
	_, err = pgx.ForEachRow(rows, []any{&r.oid, &r.name.Namespace, &r.name.Name, &r.kind, &listed}, func() error {
		t := Unwritable{OID: r.oid, Table: r.name.String(), Why: problems[r.oid].what, Fix: problems[r.oid].fix}
		if listed {
			t.Remove = fmt.Sprintf("ALTER PUBLICATION %s DROP TABLE %s", quoteIdentifier(cfg.Publication), r.onlySQL())
		}
		tables = append(tables, t)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read publication: %w", err)
	}
	return tables, nil
}

// withoutRefused returns the tables whose updates and deletes the server does not refuse once they are published.
func withoutRefused(ctx context.Context, conn *pgx.Conn, publication string, tables catalogRelations) (catalogRelations, error) {
	problems, err := identityProblems(ctx, conn, publication, oidsOf(tables))
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(tables), func(r catalogRelation) bool { return problems[r.oid] != nil && problems[r.oid].refused }), nil
}

// changePublication runs the statements of a plan: all of them or, on error, none. Before it commits, it examines the
// tables that were added. They are locked then, so none can lose its replica identity between the examination and the
// change.
func changePublication(ctx context.Context, conn *pgx.Conn, plan *PublicationPlan) error {
	err := new(lockWatch).run(ctx, conn, func() error { return commitPlan(ctx, conn, plan) })
	if errors.Is(err, errYielded) {
		return fmt.Errorf("change publication %s: %w", plan.Publication, err)
	}
	return err
}

func commitPlan(ctx context.Context, conn *pgx.Conn, plan *PublicationPlan) error {
	tx, err := conn.Begin(ctx)
	if err != nil {
		return fmt.Errorf("change publication %s: %w", plan.Publication, err)
	}
	abort := func(err error) error {
		return fmt.Errorf("change publication %s: %w", plan.Publication, errors.Join(err, tx.Rollback(ctx)))
	}
	statements := append([]string{
		fmt.Sprintf("SET LOCAL lock_timeout = %d", lockTimeout.Milliseconds()),
		"SET LOCAL synchronous_commit = on", // so that FlushLSN is after the change
	}, plan.SQL...)
	if strings.HasPrefix(plan.SQL[0], "CREATE PUBLICATION") {
		statements = append(statements, fmt.Sprintf("COMMENT ON PUBLICATION %s IS %s", quoteIdentifier(plan.Publication), quoteLiteral(PublicationComment)))
	}
	for _, sql := range statements {
		if _, err := tx.Exec(ctx, sql); err != nil {
			return abort(fmt.Errorf("%s: %w", sql, err))
		}
	}
	if len(plan.adding) > 0 {
		problems, err := identityProblems(ctx, conn, plan.Publication, plan.adding)
		if err != nil {
			return abort(err)
		}
		for _, p := range problems {
			if p.refused {
				return errors.Join(&PublicationError{Publication: plan.Publication, Why: p.what, SQL: append([]string{strings.TrimSuffix(p.fix, ";")}, plan.SQL...)}, tx.Rollback(ctx))
			}
		}
	}
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("change publication %s: %w", plan.Publication, err)
	}
	return nil
}
