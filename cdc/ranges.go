package cdc

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

const (
	// rangesMax bounds the ranges of one table.
	rangesMax = 10_000
	// rangeBytes is about the size of the largest range. It bounds the time for which a range is locked and holds its
	// snapshot, and the disk in which the mirror sorts it.
	rangeBytes = 256 << 20
	// samplesPerRange is about how many rows are read for each bound.
	samplesPerRange = 500
	// sparse limits the number of integers between the first and the last key, as a multiple of the number of rows. Up
	// to this limit the rows are assumed to be spread evenly.
	sparse = 4
)

// Ranges splits a whole table into ranges of about target rows each, or fewer if the rows are wide. A table without a
// key, or with few rows, is one range. The bounds are estimates: a range may have more rows, or none.
func (p *Planner) Ranges(ctx context.Context, schema *row.Schema, target int) (ranges []Range, err error) {
	err = p.in(ctx, func(conn *pgx.Conn) error {
		table, err := findTable(ctx, conn, schema)
		if err != nil {
			return err
		}
		rows, bytes, err := estimateCopy(ctx, conn, schema, table)
		if err != nil {
			return err
		}
		parts := min(max(rows/int64(max(1, target)), bytes/rangeBytes)+1, rangesMax)
		if parts == 1 || len(schema.Key) == 0 {
			ranges = []Range{{}}
			return nil
		}
		var bounds [][]string
		if len(schema.Key) == 1 && schema.Columns[schema.Key[0]].Type.Class == row.Int {
			bounds, err = evenBounds(ctx, conn, schema, table, rows, parts)
		}
		if err == nil && bounds == nil {
			bounds, err = sampledBounds(ctx, conn, schema, table, rows, parts)
		}
		if err != nil {
			return fmt.Errorf("split %s: %w", schema.QualifiedName(), err)
		}
		ranges = rangesBetween(bounds)
		return nil
	})
	return ranges, err
}

// estimateCopy returns about how many rows a table has, and how many bytes they take as text, without TOASTed values.
func estimateCopy(ctx context.Context, conn *pgx.Conn, schema *row.Schema, table string) (rows, bytes int64, err error) {
	const perRow, perColumn = 40, 8 // the key and the header of a row; the length of a value, and what its text adds
	rows, width, err := estimateSize(ctx, conn, table, allColumns(schema))
	return rows, rows * (width + perRow + perColumn*int64(len(schema.Columns))), err
}

// rangesBetween returns the n+1 ranges that n bounds separate. The first and the last range are open.
func rangesBetween(bounds [][]string) []Range {
	ranges := make([]Range, len(bounds)+1)
	for i, bound := range bounds {
		ranges[i].To, ranges[i+1].From = bound, bound
	}
	return ranges
}

// evenBounds splits the distance between the first and the last integer key. It returns nil if there are too few rows
// to assume that they are spread evenly.
func evenBounds(ctx context.Context, conn *pgx.Conn, schema *row.Schema, table string, rows, parts int64) ([][]string, error) {
	column := quotedColumns(schema, schema.Key)
	var least, most *int64
	err := conn.QueryRow(ctx, fmt.Sprintf("SELECT min(%s)::bigint, max(%s)::bigint FROM %s", column, column, table)).Scan(&least, &most)
	if err != nil {
		return nil, err
	}
	if least == nil {
		return [][]string{}, nil // no rows
	}
	// Unsigned, because the distance between two int8 may not fit one.
	distance := uint64(*most) - uint64(*least)
	if distance/sparse > uint64(rows) {
		return nil, nil
	}
	step := distance/uint64(parts) + 1
	bounds := [][]string{}
	for at := step; at <= distance; at += step {
		bounds = append(bounds, []string{strconv.FormatInt(int64(uint64(*least)+at), 10)})
	}
	return bounds, nil
}

// sampledBounds takes bounds from the keys of randomly chosen pages.
func sampledBounds(ctx context.Context, conn *pgx.Conn, schema *row.Schema, table string, rows, parts int64) ([][]string, error) {
	columns := quotedColumns(schema, schema.Key)
	var texts []string
	for _, i := range schema.Key {
		texts = append(texts, quoteIdentifier(schema.Columns[i].Name)+"::text")
	}
	percent := min(100, 100*float64(parts*samplesPerRange)/float64(rows))
	found, err := conn.Query(ctx, fmt.Sprintf(`
		WITH sample AS (
		     SELECT %[1]s, row_number() OVER (ORDER BY %[1]s) AS "#place", count(*) OVER () AS "#all"
		       FROM %[2]s TABLESAMPLE SYSTEM (%[3]f))
		SELECT ARRAY[%[4]s] FROM sample
		 WHERE "#place" * %[5]d / "#all" <> ("#place" - 1) * %[5]d / "#all" AND "#place" < "#all"
		 ORDER BY "#place"`, columns, table, percent, strings.Join(texts, ", "), parts))
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(found, pgx.RowTo[[]string])
}
