package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// readWait is the sample.Sink that connects reads with a token with those without. No service has this name.
const readWait = "read"

// busyRate is the rate of a busy database, in transactions per second.
const busyRate = 500

// measureWait measures how long a client waits that reads its own write. It commits, reads the position, and reads the
// document with the position as token. A document without the write is an error.
func measureWait(ctx context.Context, r *round) ([]sample, error) {
	d, err := r.ordersIn(ctx, sinkRedis)
	if err != nil {
		return nil, err
	}
	plain, err := d.readOwn(ctx, false)
	if err != nil {
		return nil, err
	}
	idle, err := d.readOwn(ctx, true)
	if err != nil {
		return nil, err
	}
	over, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		t := traffic{rate: busyRate, count: busyRate * int(workloadTimeout.Seconds()), until: over}
		t.commit = func(ctx context.Context, conn *pgx.Conn, n int) error {
			_, err := conn.Exec(ctx, orders.Change, d.options.orders-n%(d.options.orders/2), fmt.Sprint("busy ", n))
			return err
		}
		_, _, err := t.run(ctx, d.database.url)
		ended <- err
	}()
	busy, err := d.readOwn(ctx, true)
	close(over)
	if err := errors.Join(err, <-ended); err != nil {
		return nil, err
	}
	limit := plain.sample("read without token", "one client, right after its COMMIT; the database idle")
	limit.Limit = "without token"
	samples := []sample{
		limit,
		idle.sample("read own write, idle", "one client, with the position after its COMMIT; the database idle"),
		busy.sample("read own write, busy", fmt.Sprintf("the same; %d other transactions a second", busyRate)),
	}
	for i := range samples {
		samples[i].Sink, samples[i].Apart = readWait, true
	}
	return samples, nil
}

// readOwn changes orders of the first half, which nothing else changes, and reads each directly afterwards. Only the
// read is measured.
func (d *ordersDaemon) readOwn(ctx context.Context, token bool) (p phase, err error) {
	conn, err := pgx.Connect(ctx, d.database.url)
	if err != nil {
		return p, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	d.stretches++
	return d.ask(ctx, 1, func(ctx context.Context, n int) (time.Duration, error) {
		id, mark, position := 1+n%(d.options.orders/2), fmt.Sprintf("own %d.%d.", d.stretches, n), ""
		if _, err := conn.Exec(ctx, orders.Change, id, mark); err != nil {
			return 0, err
		}
		if err := conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&position); err != nil {
			return 0, err
		}
		url := fmt.Sprintf("%s/v1/views/%s/%d", d.base, orders.Name, id)
		if token {
			url += "?wait=30s&after=" + position
		}
		return timed(func() error {
			answer, code, err := get(ctx, url)
			if err != nil || code != http.StatusOK || token && !strings.Contains(string(answer), mark) {
				return refused(fmt.Sprintf("read order %d with %q", id, mark), answer, code, err)
			}
			return nil
		})
	})
}
