package cdc

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/row"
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

// inheritingTables sets row.Schema.Heirs, and warns of the heirs that are not captured.
func (p *preflight) inheritingTables(ctx context.Context) error {
	rows, err := p.conn.Query(ctx, `
		WITH RECURSIVE family (root, heir) AS (
		     SELECT inhparent, inhrelid FROM pg_inherits JOIN pg_class c ON c.oid = inhparent WHERE inhparent = ANY($1::oid[]) AND c.relkind <> 'p'
		     UNION SELECT root, inhrelid FROM family JOIN pg_inherits ON inhparent = heir)
		SELECT root, json_object_agg(heir, nspname || '.' || relname), min(heir::regclass::text) FILTER (WHERE heir <> ALL($1))
		  FROM family JOIN pg_class c ON c.oid = heir JOIN pg_namespace n ON n.oid = relnamespace GROUP BY 1 ORDER BY 1`, oidsOf(p.found))
	if err == nil {
		var oid uint32
		var heirs map[uint32]string
		var uncaptured *string
		_, err = pgx.ForEachRow(rows, []any{&oid, &heirs, &uncaptured}, func() error {
			i := slices.IndexFunc(p.Tables, func(s *row.Schema) bool { return s.OID == oid })
			parent := *p.Tables[i]
			p.Tables[i], parent.Heirs, heirs = &parent, heirs, nil
			if uncaptured != nil {
				p.warn("table-inherited", fmt.Sprintf("events of %s lack the rows of the tables that inherit from it, such as %s", parent.QualifiedName(), *uncaptured),
					"-- add these tables to source.tables, or use partitions")
			}
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("read inheriting tables: %w", err)
	}
	return nil
}
