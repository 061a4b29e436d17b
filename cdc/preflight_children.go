package cdc

import (
	"context"
	"fmt"
	"slices"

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

// inheritingTables warns of the tables for which SELECT also returns rows of other tables that are not captured. It
// lists the captured ones in the report.
func (p *preflight) inheritingTables(ctx context.Context) error {
	rows, err := p.conn.Query(ctx, `
		SELECT inhparent, inhparent::regclass::text, min(inhrelid::regclass::text) FILTER (WHERE inhrelid <> ALL($1)),
		       array_agg(inhrelid) FILTER (WHERE inhrelid = ANY($1))
		  FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
		 WHERE inhparent = ANY($1::oid[]) AND NOT c.relispartition GROUP BY 1 ORDER BY 2`, oidsOf(p.found))
	if err == nil {
		var oid uint32
		var parent string
		var uncaptured *string
		var captured []uint32
		p.Children = map[uint32][]uint32{}
		_, err = pgx.ForEachRow(rows, []any{&oid, &parent, &uncaptured, &captured}, func() error {
			p.Children[oid] = slices.Clone(captured)
			if uncaptured != nil {
				p.warn("table-inherited", fmt.Sprintf("views and events of %s lack the rows of the tables that inherit from it, such as %s", parent, *uncaptured),
					"-- add these tables to source.tables and combine them with a union, or use partitions")
			}
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("read inheriting tables: %w", err)
	}
	return nil
}
