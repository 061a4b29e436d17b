package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/jackc/pgx/v5"
)

const (
	// sinkLoad is the sample.Sink that connects the load with its limit. No service has this name.
	sinkLoad = "load"
	// loadTable is not changed by any workload.
	loadTable = "public.bench_load"
	// copyTruth is the kind of copy for which Postgres composes the documents.
	copyTruth = "truth"
)

// fillLoad creates the table that is loaded, once for all workloads. The backlog does not change it.
func fillLoad(ctx context.Context, r *round) error {
	if r.loadTable {
		return nil
	}
	r.loadTable = true
	return execAll(ctx, r.database.url,
		"CREATE TABLE bench_load (LIKE bench_items INCLUDING ALL)",
		fillTable(loadTable, r.options.loadRows),
		"ALTER PUBLICATION "+publication+" ADD TABLE bench_load",
		"VACUUM (FREEZE, ANALYZE) bench_load")
}

// measureLoad measures COPY of the table without storing it, and then the table's first load into the mirror.
func measureLoad(ctx context.Context, r *round) ([]sample, error) {
	t := task{Source: r.database.url, Slot: r.slot("load"), Dir: filepath.Join(r.dir, "load"), Subject: loaded, Operations: r.options.loadRows}
	raw, err := r.worker(ctx, "copy", t)
	if err != nil {
		return nil, err
	}
	loaded, err := r.worker(ctx, "load", t)
	if err != nil {
		return nil, err
	}
	limit := raw.Phases[0].rawSample(sinkLoad, "COPY", 1)
	limit.Name, limit.About, limit.Documents = "raw COPY TO STDOUT", "rows, to nothing; 1 connection", 0
	out := loaded.Phases[0].sample("load", "rows, into the mirror; the stream running, no sink")
	out.Sink, out.Apart = sinkLoad, true
	return []sample{limit, out}, loaded.Phases[0].checkMemory()
}

// copyToNothing reads the table, or the documents that a query composes, and drops the result.
func copyToNothing(ctx context.Context, t task) (r report, err error) {
	conn, err := pgx.Connect(ctx, t.Source)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, conn.Close(context.WithoutCancel(ctx))) }()
	from := t.Subject.Tables[0]
	if t.Kind == copyTruth {
		from = "(" + t.Subject.Truth + ")"
	}
	return timeWorker(t.Operations, func() error {
		tag, err := conn.PgConn().CopyTo(ctx, io.Discard, "COPY "+from+" TO STDOUT")
		if err != nil {
			return fmt.Errorf("copy: %w", err)
		}
		if n := tag.RowsAffected(); n != int64(t.Operations) {
			return fmt.Errorf("copied %d rows, want %d", n, t.Operations)
		}
		return nil
	})
}

// load loads the table into an empty mirror. Its time begins when slot and folders exist. It includes the snapshot and
// the division into ranges. It ends when the stream has reached the snapshot and the table is complete.
func load(ctx context.Context, t task, p *path) (r report, err error) {
	if r, err = timeWorker(t.Operations, func() error { return p.load(ctx) }); err != nil {
		return r, err
	}
	if rows := p.loader.Progress().Rows; rows != int64(t.Operations) {
		return r, fmt.Errorf("loaded %d rows, the table has %d", rows, t.Operations)
	}
	return r, nil
}
