package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/migrations"
)

const (
	appendClients = 16
	processSteps  = 5 // of each instance
	// processTable is the empty table of the view that every daemon needs.
	processTable = "public.bench_process_idle"
)

// stepKinds has a process for each kind of step. In the YAML, THIS is the name of a step and NEXT that of the next.
var stepKinds = []struct{ name, list, step string }{
	{"emit", "steps", "- THIS: {emit: {bench.THIS: {id: key}}, until: {bench.THIS: {}}, undo: none}"},
	{"sql", "steps", "- THIS: {sql: {function: public.bench_step, with: {id: key}}, undo: none}"},
	{"http", "steps", `- THIS: {http: {service: bench, post: "'/'", body: {id: key}}, undo: none}`},
	{"timer", "states", "THIS: {after: {1ms: {to: NEXT}}}"},
}

// processDaemon is a daemon that runs the processes of stepKinds.
type processDaemon struct {
	*daemon
	pool    *pgxpool.Pool
	started int // instances so far
}

// measureProcesses measures the steps of processes. The limit is plain appends to the same event store.
func measureProcesses(ctx context.Context, r *round) (samples []sample, err error) {
	pool, err := r.eventStore(ctx)
	if err != nil {
		return nil, err
	}
	defer pool.Close()
	if samples, err = r.rawAppends(ctx, pool); err != nil {
		return nil, err
	}
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	defer service.Close()
	d := &processDaemon{pool: pool}
	if d.daemon, err = r.installProcesses(ctx, service.URL); err != nil {
		return nil, err
	}
	if err := d.startReady(ctx); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	for _, kind := range stepKinds {
		some, err := d.measure(ctx, kind.name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", kind.name, err)
		}
		samples = append(samples, some...)
	}
	return samples, nil
}

// eventStore creates the event store, and returns a pool with a connection for each client.
func (r *round) eventStore(ctx context.Context) (*pgxpool.Pool, error) {
	cfg, err := pgxpool.ParseConfig(r.database.url)
	if err != nil {
		return nil, err
	}
	conn, err := pgx.ConnectConfig(ctx, cfg.ConnConfig)
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if _, err := migrations.Apply(ctx, conn); err != nil {
		return nil, err
	}
	if _, err := conn.Exec(ctx, `CREATE TABLE `+processTable+` (LIKE `+table+` INCLUDING ALL);
		CREATE FUNCTION bench_step(id text) RETURNS text LANGUAGE sql AS 'SELECT id';
		ALTER PUBLICATION `+publication+` ADD TABLE lanternist.events, `+processTable); err != nil {
		return nil, err
	}
	cfg.MaxConns = appendClients
	return pgxpool.NewWithConfig(ctx, cfg)
}

// rawAppends measures the rate of many clients and the latency of one. Each client has its own streams.
func (r *round) rawAppends(ctx context.Context, pool *pgxpool.Pool) ([]sample, error) {
	one := func(ctx context.Context, n int) (time.Duration, error) {
		return timed(func() error {
			_, err := pool.Exec(ctx, `SELECT FROM lanternist.append($1, -1, '[{"type": "bench.raw", "data": {"id": "1"}}]')`, fmt.Sprint("raw-", n%(100*appendClients)))
			return err
		})
	}
	many, err := r.ask(ctx, appendClients, one)
	if err != nil {
		return nil, err
	}
	many.Latency = nil // ratios compare rates
	alone, err := r.ask(ctx, 1, one)
	return []sample{
		{Name: "raw append", About: fmt.Sprintf("%d clients, no daemon", appendClients), Sink: "steps", Raw: "append", phase: many},
		{Name: "raw append latency", About: "one client, no daemon", Sink: "step latency", Raw: "append", phase: alone},
	}, err
}

// installProcesses writes the configuration and the definitions.
func (r *round) installProcesses(ctx context.Context, service string) (*daemon, error) {
	d, err := r.install(ctx, sinkPostgres, "processes", itemsOf("process_idle", processTable))
	if err != nil {
		return nil, err
	}
	d.views = 1 + len(stepKinds)
	sections := fmt.Sprintf("events: {store: {url: \"${DATABASE_URL}\"}, processes: [processes.yaml]}\nprocesses: {services: {bench: {url: %q}}}\n", service)
	var text []byte
	for _, kind := range stepKinds {
		text = fmt.Appendf(text, "---\nprocess: by_%[1]s\nstart: start.%[1]s\nkey: data.id\n%[2]s:\n", kind.name, kind.list)
		for i := 1; i <= processSteps; i++ {
			next := fmt.Sprint("s", i+1)
			if i == processSteps {
				next = "completed"
			}
			text = fmt.Appendf(text, "  %s\n", strings.NewReplacer("THIS", fmt.Sprint("s", i), "NEXT", next).Replace(kind.step))
		}
	}
	return d, errors.Join(d.editConfig(sections, "tables: [", "tables: [lanternist.events, "), os.WriteFile(filepath.Join(d.dir, "processes.yaml"), text, 0o600))
}

// measure measures the rate of one kind of step, and then its latency.
func (d *processDaemon) measure(ctx context.Context, kind string) ([]sample, error) {
	if err := d.complete(ctx, kind, 1); err != nil { // the process has begun to work
		return nil, err
	}
	instances := max(1, d.options.changes/100)
	p, err := d.timeWork(instances*processSteps, func() error { return d.complete(ctx, kind, instances) })
	samples := []sample{{Name: kind + " steps", About: fmt.Sprintf("%d instances at once", instances), Sink: "steps", Apart: true, phase: p}}
	if err != nil || kind == "timer" {
		return samples, err
	}
	p, err = d.latency(ctx, kind, max(1, instances/50))
	return append(samples, sample{Name: kind + " step latency", About: "one instance at a time", Sink: "step latency", Apart: true, phase: p}), err
}

// latency runs instances one after the other, and reads from their events how long each step took.
func (d *processDaemon) latency(ctx context.Context, kind string, instances int) (p phase, err error) {
	var all []time.Duration
	for range instances {
		if err := d.complete(ctx, kind, 1); err != nil {
			return p, err
		}
		rows, err := d.pool.Query(ctx, `SELECT recorded_at - lag(recorded_at) OVER (ORDER BY version) FROM lanternist.events
			WHERE stream = $1 AND data ? 'state' ORDER BY version OFFSET 1`, fmt.Sprintf("by_%s-%d", kind, d.started))
		if err != nil {
			return p, err
		}
		if all, err = pgx.AppendRows(all, rows, pgx.RowTo[time.Duration]); err != nil {
			return p, err
		}
	}
	if p.Operations = len(all); p.Operations != instances*processSteps {
		return p, fmt.Errorf("%d instances made %d steps", instances, len(all))
	}
	for _, took := range all {
		p.Seconds += took.Seconds()
	}
	p.Latency = latencyOf(all)
	return p, nil
}

// complete starts instances and waits until all have completed.
func (d *processDaemon) complete(ctx context.Context, kind string, instances int) error {
	var began time.Time
	if err := d.pool.QueryRow(ctx, "SELECT now()").Scan(&began); err != nil {
		return err
	}
	for last := d.started + instances; d.started < last; d.started = min(d.started+500, last) {
		if _, err := d.pool.Exec(ctx, `SELECT FROM lanternist.append('starts', -1, (
			SELECT jsonb_agg(jsonb_build_object('type', $1::text, 'data', jsonb_build_object('id', n::text))) FROM generate_series($2::int, $3::int) n))`,
			"start."+kind, d.started+1, min(d.started+500, last)); err != nil {
			return err
		}
	}
	return d.awaitEnds(ctx, began, instances)
}

// awaitEnds waits until some instances have completed since a time. It asks rarely, because that competes for the CPU.
func (d *processDaemon) awaitEnds(ctx context.Context, since time.Time, instances int) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for ended, completed := 0, 0; completed < instances; {
		select {
		case <-tick.C:
		case <-d.process.Ended():
			return d.died()
		}
		if err := d.pool.QueryRow(ctx, `SELECT count(*), count(*) FILTER (WHERE data ->> 'status' = 'completed') FROM lanternist.events
			WHERE type IN ('process.ended', 'process.stuck') AND recorded_at >= $1`, since).Scan(&ended, &completed); err != nil {
			return err
		}
		if ended > completed {
			return fmt.Errorf("%d instances are stuck or undone", ended-completed)
		}
	}
	return nil
}
