package cdc

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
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

// inheritingTables warns of the tables for which SELECT also returns rows of other tables that are not captured.
func (p *preflight) inheritingTables(ctx context.Context) error {
	rows, err := p.conn.Query(ctx, `
		SELECT inhparent::regclass::text, min(inhrelid::regclass::text) FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
		 WHERE inhparent = ANY($1::oid[]) AND inhrelid <> ALL($1) AND NOT c.relispartition GROUP BY 1 ORDER BY 1`, oidsOf(p.found))
	if err == nil {
		var parent, child string
		_, err = pgx.ForEachRow(rows, []any{&parent, &child}, func() error {
			p.warn("table-inherited", fmt.Sprintf("views and events of %s lack the rows of the tables that inherit from it, such as %s", parent, child),
				"-- add these tables to source.tables and combine them with a union, or use partitions")
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("read inheriting tables: %w", err)
	}
	return nil
}
