package cdc

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// unloggedPartitions warns of the tables that have a partition whose changes are not in the log.
func (p *preflight) unloggedPartitions(ctx context.Context) error {
	shapes := map[uint32]*Shape{}
	for _, r := range p.found {
		shapes[r.oid] = &Shape{Kind: r.kind}
	}
	if err := loadPartitions(ctx, p.conn, shapes); err != nil {
		return err
	}
	for _, r := range p.found {
		if name := shapes[r.oid].Unlogged; name != "" {
			p.warn("partition-unlogged", fmt.Sprintf("partition %s is unlogged: its changes are not in the log, so the views of %s pause", name, r.name),
				fmt.Sprintf("ALTER TABLE %s SET LOGGED;", name))
		}
	}
	return nil
}

// inheritingTables warns of captured tables whose inheriting tables are not captured.
func (p *preflight) inheritingTables() {
	captured := oidsOf(p.found)
	for _, s := range p.Tables {
		if missing := s.HeirsExcept(captured); len(missing) > 0 {
			p.warn("table-inherited", fmt.Sprintf("events of %s lack the rows of the tables that inherit from it, such as %s", s.QualifiedName(), missing[0]),
				"-- add these tables to source.tables, or use partitions")
		}
	}
}

// loadHeirs sets row.Schema.Heirs. It leaves out temporary tables, because only one session sees their rows.
func loadHeirs(ctx context.Context, conn *pgx.Conn, definitions map[uint32]*row.Schema) error {
	rows, _ := conn.Query(ctx, `
		WITH RECURSIVE family (root, heir) AS (
		     SELECT inhparent, inhrelid FROM pg_inherits JOIN pg_class c ON c.oid = inhparent WHERE inhparent = ANY($1::oid[]) AND c.relkind <> 'p'
		     UNION SELECT root, inhrelid FROM family JOIN pg_inherits ON inhparent = heir)
		SELECT root, json_object_agg(heir, nspname || '.' || relname)
		  FROM family JOIN pg_class c ON c.oid = heir JOIN pg_namespace n ON n.oid = relnamespace
		 WHERE relpersistence <> 't' GROUP BY 1`, slices.Collect(maps.Keys(definitions))) // ForEachRow returns the error
	var oid uint32
	var heirs map[uint32]string
	_, err := pgx.ForEachRow(rows, []any{&oid, &heirs}, func() error {
		definitions[oid].Heirs, heirs = heirs, nil
		return nil
	})
	if err != nil {
		return fmt.Errorf("read inheriting tables: %w", err)
	}
	return nil
}
