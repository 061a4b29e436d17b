package main

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
)

// sourceWatch measures the CPU time of all processes of the Postgres server. The zero value measures nothing.
type sourceWatch struct {
	postmaster int
	before     float64
}

// watchSource starts to measure the database's server.
func (d *database) watchSource(ctx context.Context) (w sourceWatch, err error) {
	conn, err := pgx.Connect(ctx, d.url)
	if err != nil {
		return w, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if w.postmaster, err = parentOf(int(conn.PgConn().PID())); err != nil {
		return w, err
	}
	w.before, err = familyCPU(w.postmaster)
	return w, err
}

// seconds returns the CPU time since the start.
func (w sourceWatch) seconds() (float64, error) {
	if w.postmaster == 0 {
		return 0, nil
	}
	now, err := familyCPU(w.postmaster)
	return now - w.before, err
}

// timeSource measures work that only the server does. work returns the number of its operations.
func (d *database) timeSource(ctx context.Context, work func() (int, error)) (p phase, err error) {
	source, err := d.watchSource(ctx)
	if err != nil {
		return p, err
	}
	began := time.Now()
	if p.Operations, err = work(); err != nil {
		return p, err
	}
	p.Seconds = time.Since(began).Seconds()
	p.SourceCPUSeconds, err = source.seconds()
	return p, err
}
