package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/jackc/pgx/v5"
)

const (
	linePgbench   = "pgbench"
	pgbenchRate   = 300 // transactions per second
	pgbenchGather = "20ms"
)

// createPgbench creates the tables of pgbench at scale 1, with a given number of accounts.
const createPgbench = `
CREATE TABLE pgbench_branches (bid int PRIMARY KEY, bbalance int, filler char(88));
CREATE TABLE pgbench_tellers (tid int PRIMARY KEY, bid int, tbalance int, filler char(84));
CREATE TABLE pgbench_accounts (aid int PRIMARY KEY, bid int, abalance int, filler char(84));
CREATE TABLE pgbench_history (tid int, bid int, aid int, delta int, mtime timestamp, filler char(22));
INSERT INTO pgbench_branches VALUES (1, 0);
INSERT INTO pgbench_tellers SELECT n, 1, 0 FROM generate_series(1, 10) AS n;
INSERT INTO pgbench_accounts SELECT n, 1, 0, '' FROM generate_series(1, %d) AS n`

// pgbenchTables are captured, and subscribed to. The history has no key, and is left out of both.
const pgbenchTables = "pgbench_accounts, pgbench_branches, pgbench_tellers"

// accounts shows an account with its branch, but not the balance of the branch: that would change all documents with
// each transaction.
var accounts = subject{
	Name:   "accounts",
	Tables: []string{"public.pgbench_accounts", "public.pgbench_branches", "public.pgbench_tellers"},
	View: `view: accounts
from: public.pgbench_accounts
fields:
  aid:
  abalance:
  branch: {one: public.pgbench_branches, on: {bid: bid}, fields: {bid: , filler: }}
`,
	Truth: `SELECT aid::text, jsonb_build_object('aid', aid, 'abalance', abalance, 'branch', jsonb_build_object('bid', b.bid, 'filler', b.filler))::text
	FROM pgbench_accounts JOIN pgbench_branches b USING (bid) ORDER BY aid::text COLLATE "C"`,
}

// bank has the tables of pgbench, and counts their transactions.
type bank struct {
	*round
	committed int
}

// measurePgbench measures the CPU time for each small transaction of steady traffic. The limit is a subscription of
// Postgres to the same tables: its sender and its worker together.
func measurePgbench(ctx context.Context, r *round) ([]sample, error) {
	if err := execAll(ctx, r.database.url, fmt.Sprintf(createPgbench, r.options.rows),
		"ALTER PUBLICATION "+publication+" ADD TABLE "+pgbenchTables, "VACUUM (FREEZE, ANALYZE) "+pgbenchTables); err != nil {
		return nil, err
	}
	b := &bank{round: r}
	subscribed, err := b.subscribe(ctx)
	if err != nil {
		return nil, fmt.Errorf("subscription: %w", err)
	}
	samples := []sample{subscribed.sample("pgbench subscription", fmt.Sprintf("%d transactions a second; sender and worker of Postgres", pgbenchRate))}
	d, err := b.install(ctx, sinkPostgres, linePgbench, accounts)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{linePgbench, linePgbench + " gathered"} {
		about := "the daemon, one joined view in Postgres"
		if name != linePgbench {
			if r.known["source.gather"] == "" {
				break
			}
			if err := d.editConfig("", "source: {", "source: {gather: "+pgbenchGather+", "); err != nil {
				return nil, err
			}
			about = "the daemon with source.gather: " + pgbenchGather
		}
		alone, all, err := b.project(ctx, d)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		samples = append(samples, alone.sample(name, about), all.sample(name+", sessions", "the same, with its sessions in source and sink"))
	}
	samples[0].Limit = "subscription"
	for i := range samples {
		samples[i].Sink, samples[i].Apart, samples[i].ByCPU = linePgbench, true, true
	}
	return samples, nil
}

// warmUp returns the number of transactions that precede a measurement.
func (b *bank) warmUp() int { return 1 + b.options.transactions(pgbenchRate)/5 }

// subscribe measures a subscription in the database for views.
func (b *bank) subscribe(ctx context.Context) (p phase, err error) {
	target, err := b.viewsDatabase(ctx)
	if err != nil {
		return p, err
	}
	slot := b.slot("subscription")
	if err := execAll(ctx, b.database.url, "CREATE PUBLICATION pgbench FOR TABLE "+pgbenchTables,
		fmt.Sprintf("SELECT pg_create_logical_replication_slot('%s', 'pgoutput')", slot)); err != nil {
		return p, err
	}
	if err := execAll(ctx, target, fmt.Sprintf(createPgbench, b.options.rows), "VACUUM (FREEZE, ANALYZE) "+pgbenchTables,
		fmt.Sprintf("CREATE SUBSCRIPTION %s CONNECTION '%s' PUBLICATION pgbench WITH (create_slot = false, copy_data = false)", slot, b.database.url)); err != nil {
		return p, err
	}
	defer func() {
		err = errors.Join(err, execAll(context.WithoutCancel(ctx), target, "DROP SUBSCRIPTION "+slot))
	}()
	const (
		changed  = "SELECT 'changed' FROM pgbench_accounts WHERE aid = $1::text::int AND abalance <> 0"
		balances = "SELECT aid::text, abalance::text FROM pgbench_accounts ORDER BY aid"
	)
	if _, err := b.transact(ctx, b.warmUp(), target, changed); err != nil { // the worker has started when these have arrived
		return p, err
	}
	sessions, err := watchSessions(ctx, target, fmt.Sprintf("application_name = '%[1]s' OR pid = (SELECT pid FROM pg_stat_subscription WHERE subname = '%[1]s')", slot))
	if err != nil {
		return p, err
	}
	if p, err = b.transact(ctx, b.options.transactions(pgbenchRate), target, changed); err != nil {
		return p, err
	}
	if p.CPUSeconds, err = sessions(); err != nil {
		return p, err
	}
	return p, awaitEqual(ctx, b.database.url, balances, target, balances)
}

// project measures the daemon: alone, and together with its sessions.
func (b *bank) project(ctx context.Context, d *daemon) (alone, all phase, err error) {
	if err := d.startReady(ctx); err != nil {
		return alone, all, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	changed := "SELECT 'changed' FROM " + generationTable(accounts) + " WHERE _id = $1 AND _doc::jsonb ->> 'abalance' <> '0'"
	if _, err := b.transact(ctx, b.warmUp(), b.viewsURL, changed); err != nil {
		return alone, all, err
	}
	sessions, err := watchSessions(ctx, b.viewsURL, "application_name LIKE 'lanternist%'")
	if err != nil {
		return alone, all, err
	}
	alone, err = d.withUsage(func() (phase, error) {
		return b.transact(ctx, b.options.transactions(pgbenchRate), b.viewsURL, changed)
	})
	if err != nil {
		return alone, all, err
	}
	all = phase{Seconds: alone.Seconds, Operations: alone.Operations, Latency: alone.Latency}
	if all.CPUSeconds, err = sessions(); err != nil {
		return alone, all, err
	}
	all.CPUSeconds += alone.CPUSeconds
	return alone, all, d.awaitDocuments(ctx, accounts)
}

// transact commits the TPC-B-like transaction of pgbench at its rate, and measures when a sample of the accounts
// arrives in a database. The query returns "changed" if the balance of the account $1 is not 0 there.
func (b *bank) transact(ctx context.Context, count int, url, query string) (p phase, err error) {
	arrived, closeWatch, err := watchTable(ctx, url, query, min(count, pgbenchRate))
	if err != nil {
		return p, err
	}
	defer func() { err = errors.Join(err, closeWatch()) }()
	first, rows, stride := b.committed, b.options.rows, strideFor(b.options.rows)
	t := traffic{rate: pgbenchRate, count: count, commit: func(ctx context.Context, conn *pgx.Conn, n int) error {
		n += first
		account, teller, delta := 1+n*stride%rows, 1+n%10, 1+n%5000
		var batch pgx.Batch // is one transaction
		batch.Queue("UPDATE pgbench_accounts SET abalance = abalance + $1 WHERE aid = $2", delta, account)
		batch.Queue("SELECT abalance FROM pgbench_accounts WHERE aid = $1", account)
		batch.Queue("UPDATE pgbench_tellers SET tbalance = tbalance + $1 WHERE tid = $2", delta, teller)
		batch.Queue("UPDATE pgbench_branches SET bbalance = bbalance + $1 WHERE bid = 1", delta)
		batch.Queue("INSERT INTO pgbench_history VALUES ($1, 1, $2, $3, CURRENT_TIMESTAMP)", teller, account, delta)
		if err := conn.SendBatch(ctx, &batch).Close(); err != nil {
			return err
		}
		if n < rows { // later changes of an account cannot be told from its first
			arrived.committed(fmt.Sprint(account), "changed", time.Now())
		}
		return nil
	}}
	p.Operations, p.Seconds, err = t.run(ctx, b.database.url)
	b.committed += count
	delays, waitErr := arrived.wait(ctx)
	if len(delays) > 0 {
		p.Latency = latencyOf(delays)
	}
	return p, errors.Join(err, waitErr)
}

// watchSessions starts to measure the processes of the server that meet a condition on pg_stat_activity. The function
// returns their CPU time since then. A session that begins later counts in full, and one that has ended not at all.
func watchSessions(ctx context.Context, url, condition string) (func() (float64, error), error) {
	read := func() (map[int]float64, error) {
		conn, err := pgx.Connect(ctx, url)
		if err != nil {
			return nil, err
		}
		defer conn.Close(context.WithoutCancel(ctx))
		var pids []int
		if err := conn.QueryRow(ctx, "SELECT array_agg(pid) FROM pg_stat_activity WHERE "+condition).Scan(&pids); err != nil || len(pids) < 2 {
			return nil, errors.Join(fmt.Errorf("%d sessions have %s, want a sender and a writer", len(pids), condition), err)
		}
		seconds := map[int]float64{}
		for _, pid := range pids {
			u, err := usageOf(pid)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			} else if err == nil {
				seconds[pid] = u.CPUSeconds
			}
		}
		return seconds, nil
	}
	before, err := read()
	return func() (sum float64, err error) {
		after, err := read()
		for pid, seconds := range after {
			sum += seconds - before[pid]
		}
		return sum, err
	}, err
}
