package cdc

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
)

// withUsedTypes lists the user-defined types of the columns of the tables $1, and the types that these consist of.
const withUsedTypes = `
	WITH RECURSIVE used(relid, typid) AS (
	        SELECT attrelid, atttypid FROM pg_attribute WHERE attrelid = ANY($1::oid[]) AND attnum > 0 AND atttypid >= 16384
	         UNION SELECT relid, part FROM used JOIN pg_type t ON t.oid = typid, LATERAL (
	               SELECT coalesce(nullif(typbasetype, 0), typelem)
	               UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid
	               UNION ALL SELECT rngsubtype FROM pg_range WHERE typid IN (rngtypid, rngmultitypid)) parts(part)
	         WHERE part >= 16384)`

// loadLabels reads the labels of the enums that columns use.
func loadLabels(ctx context.Context, conn *pgx.Conn, shapes map[uint32]*Shape) error {
	rows, _ := conn.Query(ctx, withUsedTypes+`
		SELECT relid, e.oid, e.enumlabel::text, e.xmin FROM used JOIN pg_enum e ON e.enumtypid = typid`, slices.Collect(maps.Keys(shapes))) // ForEachRow returns the error
	var oid, label, written uint32
	var text string
	_, err := pgx.ForEachRow(rows, []any{&oid, &label, &text, &written}, func() error {
		s := shapes[oid]
		if s.Labels == nil {
			s.Labels, s.LabelsWritten = map[uint32]string{}, map[uint32]uint32{}
		}
		s.Labels[label], s.LabelsWritten[label] = text, written
		return nil
	})
	if err != nil {
		return fmt.Errorf("read enums: %w", err)
	}
	return nil
}

// loadComposites reads the attributes of the composite types that columns use.
func loadComposites(ctx context.Context, conn *pgx.Conn, shapes map[uint32]*Shape) error {
	rows, _ := conn.Query(ctx, withUsedTypes+`
		SELECT relid, typrelid, ARRAY(SELECT CASE WHEN attisdropped THEN -attnum ELSE attnum END
		                                FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0 ORDER BY attnum)::text
		  FROM used JOIN pg_type t ON t.oid = typid WHERE typrelid <> 0`, slices.Collect(maps.Keys(shapes))) // ForEachRow returns the error
	var oid, composite uint32
	var numbers string
	_, err := pgx.ForEachRow(rows, []any{&oid, &composite, &numbers}, func() error {
		if shapes[oid].Composites == nil {
			shapes[oid].Composites = map[uint32]string{}
		}
		shapes[oid].Composites[composite] = numbers
		return nil
	})
	if err != nil {
		return fmt.Errorf("read composite types: %w", err)
	}
	return nil
}
