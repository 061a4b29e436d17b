package main

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/internal/backoff"
)

// caughtUp is the longest time from a commit until it is in the sink if the daemon has no backlog.
const caughtUp = 100 * time.Millisecond

// lineRecovery is the sample.Sink that connects the start after a crash with one after an orderly stop.
const lineRecovery = "recovery"

// measureRecovery kills the daemon while transactions are committed and starts it again at once. It measures until a
// commit is in the sink as soon as before. The limit is a start after an orderly stop without new commits.
func measureRecovery(ctx context.Context, r *round) ([]sample, error) {
	d, err := r.ordersIn(ctx, sinkRedis)
	if err != nil {
		return nil, err
	}
	conn, err := pgx.Connect(ctx, r.database.url)
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if err := d.stop(); err != nil {
		return nil, err
	}
	start, err := d.startAndCatchUp(ctx, conn)
	if err != nil {
		return nil, err
	}
	over := make(chan struct{})
	var committed, again phase
	g, both := errgroup.WithContext(ctx) // if the daemon fails, the changes must not wait for it
	g.Go(func() (err error) {
		committed, err = r.changes(both, changes{what: orders, to: r.place(sinkRedis, orders), keys: r.options.orders, rate: busyRate, until: over})
		return err
	})
	g.Go(func() (err error) {
		defer close(over)
		again, err = d.crash(both, conn)
		return err
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	samples := []sample{
		start.sample("start", "after an orderly stop, until it has caught up"),
		again.sample(lineRecovery, "after SIGKILL, until it has caught up"),
		committed.sample("changes meanwhile", "from COMMIT until they are in Redis, those before and after the crash too"),
	}
	samples[0].Limit, samples[0].Sink, samples[1].Sink = "start", lineRecovery, lineRecovery
	for i := range samples {
		samples[i].Apart = true
	}
	return samples, nil
}

// crash kills the daemon during traffic and starts it again.
func (d *daemon) crash(ctx context.Context, conn *pgx.Conn) (p phase, err error) {
	if err := backoff.Sleep(ctx, d.options.traffic/2); err != nil {
		return p, err
	}
	if err := d.kill(); err != nil {
		return p, err
	}
	return d.startAndCatchUp(ctx, conn)
}

// startAndCatchUp starts the daemon and measures until it has caught up.
func (d *daemon) startAndCatchUp(ctx context.Context, conn *pgx.Conn) (p phase, err error) {
	if err := d.start(ctx); err != nil {
		return p, err
	}
	watch, err := d.watch()
	if err != nil {
		return p, err
	}
	for {
		began := time.Now()
		if _, err := d.applied(ctx, conn); err != nil {
			return p, err
		}
		if time.Since(began) < caughtUp {
			p, err = watch.stop(1)
			p.Latency = p.asLatency()
			return p, err
		}
	}
}
