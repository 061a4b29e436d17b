package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/daemon/sinks"
)

// Kinds of raw writes to Postgres.
const (
	upsertNew     = "new"     // inserts into an empty table
	upsertReplace = "replace" // upserts into a full table, so each replaces a row
)

// measureRawPostgres measures a plain client that writes the rows of a view into a table with the same indexes. It
// inserts those of the first load, and replaces as many of the backlog's as there are changes.
func measureRawPostgres(ctx context.Context, r *round) (samples []sample, err error) {
	for _, raw := range []struct {
		kind, installation string
		what               subject
		operations         int
	}{
		{upsertNew, "load-" + sinkPostgres, loaded, r.options.loadRows},
		{upsertReplace, sinkPostgres, items, r.backlog.changes},
	} {
		if err := r.buildInPostgres(ctx, raw.installation, raw.what); err != nil {
			return nil, err
		}
		report, err := r.worker(ctx, "upsert", task{
			Postgres: r.viewsURL, Subject: raw.what, Kind: raw.kind, Operations: raw.operations, Writers: sinks.PostgresWorkers,
		})
		if err != nil {
			return nil, err
		}
		samples = append(samples, report.Phases[0].rawSample(sinkPostgres, raw.kind, sinks.PostgresWorkers))
	}
	return samples, nil
}

// generationTable returns the table of a view's first generation.
func generationTable(what subject) string { return "lanternist_views._" + what.Name + "_1" }

// buildInPostgres makes the daemon build a view, unless an earlier workload has done so.
func (r *round) buildInPostgres(ctx context.Context, name string, what subject) error {
	d, err := r.install(ctx, sinkPostgres, name, what)
	if err != nil {
		return err
	}
	conn, err := pgx.Connect(ctx, r.viewsURL)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var exists bool
	if err := conn.QueryRow(ctx, "SELECT to_regclass($1) IS NOT NULL", generationTable(what)).Scan(&exists); err != nil || exists {
		return err
	}
	return d.once(ctx)
}

// plainRow has the values of a row as texts, which begin with _id. A nil value is null.
type plainRow = [][]byte

// writePostgres writes the rows of a view's table into a copy of that table. At the end it removes the copy.
func writePostgres(ctx context.Context, t task) (r report, err error) {
	conn, err := pgx.Connect(ctx, t.Postgres)
	if err != nil {
		return r, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	from := generationTable(t.Subject)
	columns, rows, err := readRows(ctx, conn.PgConn(), from)
	if err != nil {
		return r, fmt.Errorf("read %s: %w", from, err)
	}
	if err := createCopy(ctx, conn, from, t.Kind == upsertReplace); err != nil {
		return r, fmt.Errorf("copy %s: %w", from, err)
	}
	defer func() {
		_, dropErr := conn.Exec(context.WithoutCancel(ctx), "DROP TABLE plain")
		err = errors.Join(err, dropErr)
	}()
	if t.Kind == upsertReplace {
		rows = replacements(rows, t.Operations)
	}
	p, err := sendRows(ctx, t, plainStatement(columns, t.Kind), rows)
	return report{Phases: []phase{p}}, err
}

// readRows returns the quoted names of a table's columns, and its documents in the order in which they are stored.
func readRows(ctx context.Context, conn *pgconn.PgConn, table string) (columns []string, rows []plainRow, err error) {
	result := conn.ExecParams(ctx, "SELECT * FROM "+table+" WHERE _deleted IS NULL", nil, nil, nil, nil)
	for _, field := range result.FieldDescriptions() {
		columns = append(columns, pgx.Identifier{field.Name}.Sanitize())
	}
	for result.NextRow() {
		row := make(plainRow, len(columns))
		for i, value := range result.Values() {
			row[i] = bytes.Clone(value)
		}
		rows = append(rows, row)
	}
	_, err = result.Close()
	return columns, rows, err
}

// createCopy creates the table plain with the columns, indexes and storage options of another one.
func createCopy(ctx context.Context, conn *pgx.Conn, from string, filled bool) error {
	var options string
	if err := conn.QueryRow(ctx, "SELECT array_to_string(reloptions, ', ') FROM pg_class WHERE oid = $1::text::regclass", from).Scan(&options); err != nil {
		return err
	}
	statements := []string{fmt.Sprintf("CREATE TABLE plain (LIKE %s INCLUDING ALL) WITH (%s)", from, options)}
	if filled { // as after a promotion
		statements = append(statements, "INSERT INTO plain SELECT * FROM "+from+" WHERE _deleted IS NULL", "VACUUM (ANALYZE) plain", "CHECKPOINT")
	}
	return execEach(ctx, conn, statements...)
}

// replacements returns n rows that visit the ids by a stride. Each has the other values of another row, because
// Postgres writes to no index if no indexed value changes.
func replacements(rows []plainRow, n int) []plainRow {
	stride, list := strideFor(len(rows)), make([]plainRow, n)
	for i := range list {
		at, pass := i*stride%len(rows), i/len(rows)
		list[i] = slices.Concat(rows[at][:1], rows[(at+pass+1)%len(rows)][1:])
	}
	return list
}

// plainStatement returns the statement that writes one row.
func plainStatement(columns []string, kind string) string {
	var values, updates []string
	for i, column := range columns {
		values, updates = append(values, fmt.Sprint("$", i+1)), append(updates, column+" = excluded."+column)
	}
	sql := "INSERT INTO plain VALUES (" + strings.Join(values, ", ") + ")"
	if kind == upsertReplace {
		sql += " ON CONFLICT (_id) DO UPDATE SET " + strings.Join(updates[1:], ", ")
	}
	return sql
}

// sendRows writes batches on several connections.
func sendRows(ctx context.Context, t task, sql string, rows []plainRow) (p phase, err error) {
	batches := slices.Collect(slices.Chunk(rows, upsertBatch))
	for _, batch := range batches { // two transactions that lock rows in different orders could wait for each other
		slices.SortStableFunc(batch, func(a, b plainRow) int { return bytes.Compare(a[0], b[0]) })
	}
	conns := make([]*pgconn.PgConn, t.Writers)
	for i := range conns {
		if conns[i], err = pgconn.Connect(ctx, t.Postgres); err != nil {
			return p, err
		}
		defer conns[i].Close(context.WithoutCancel(ctx))
		if _, err := conns[i].Prepare(ctx, "write", sql, nil); err != nil {
			return p, err
		}
	}
	return timeWriters(ctx, len(conns), len(batches), len(rows), func(ctx context.Context, writer, i int) error {
		var batch pgconn.Batch
		for _, row := range batches[i] {
			batch.ExecPrepared("write", row, nil, nil)
		}
		if err := conns[writer].ExecBatch(ctx, &batch).Close(); err != nil {
			return fmt.Errorf("write rows: %w", err)
		}
		return nil
	})
}
