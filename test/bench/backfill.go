package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// lineBackfill is the name of the workload, and the sample.Sink that connects its lines.
const lineBackfill = "backfill"

// backfilled has a view of a large table that does not show the column that is updated, and a view of a small table.
var backfilled = subject{
	Tables: []string{"public.bench_backfilled", "public.bench_own"},
	View:   itemsOf("backfilled", "public.bench_backfilled").View,
}

const createBackfilled = `
CREATE TABLE bench_backfilled (LIKE bench_items INCLUDING ALL, revision int NOT NULL DEFAULT 0);
CREATE TABLE bench_own (id int PRIMARY KEY, mark text);
INSERT INTO bench_own VALUES (1, '');
ALTER PUBLICATION ` + publication + ` ADD TABLE bench_backfilled, bench_own`

const fillBackfilled = `
INSERT INTO bench_backfilled SELECT n, n %% 5000 + 1, bench_status(n), n %% 100000 / 100.0, bench_note(n), now() FROM generate_series(1, %d) AS n`

const ownView = "view: own\nfrom: public.bench_own\nfields:\n  id:\n  mark:\ncache:\n"

// measureBackfill measures how long a read of an own write waits after one UPDATE of many rows of another table. The limit
// is the time of the UPDATE itself. Readers that drop the stream show which part of the wait is the server's.
func measureBackfill(ctx context.Context, r *round) ([]sample, error) {
	conn, err := pgx.Connect(ctx, r.database.url)
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	b := &backfill{round: r, conn: conn}
	if _, err := conn.Exec(ctx, createBackfilled); err != nil {
		return nil, fmt.Errorf("create tables: %w", err)
	}
	var samples []sample
	for _, measure := range []func(context.Context, bool) ([]sample, error){b.dropped, b.read} {
		for _, streaming := range []bool{false, true} {
			some, err := measure(ctx, streaming)
			if err != nil {
				return nil, err
			}
			samples = append(samples, some...)
		}
	}
	return samples, nil
}

// backfill updates all rows of a table, once for each reader.
type backfill struct {
	*round
	conn    *pgx.Conn
	updates int
}

// run updates the large table and then the small one, and calls wait with the written value and a position after it.
// It returns the time of the large update, and of the wait after its commit. pid is the process that reads the stream.
func (b *backfill) run(ctx context.Context, name, about string, pid int, wait func(mark string, after pglogrepl.LSN) error) ([]sample, error) {
	rows := b.options.transactionRows
	updated, err := timeProcess(pid, rows, func() error {
		_, err := b.conn.Exec(ctx, "UPDATE bench_backfilled SET revision = revision + 1")
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("update %d rows: %w", rows, err)
	}
	b.updates++
	mark := fmt.Sprintf("own %d.", b.updates)
	waited, err := timeProcess(pid, rows, func() error {
		after, err := b.writeOwn(ctx, mark)
		if err != nil {
			return err
		}
		return wait(mark, after)
	})
	if err != nil {
		return nil, err
	}
	limit := updated.sample("update, "+name, "one UPDATE of a column that no view shows, beside that reader")
	out := waited.sample("wait, "+name, fmt.Sprintf("%s; %.2f of the update's time", about, waited.Seconds/updated.Seconds))
	limit.Sink, limit.Apart, limit.Limit = lineBackfill+name, true, "update"
	out.Sink, out.Apart = limit.Sink, true
	return []sample{limit, out}, nil
}

// prepare gives each update the same table, before its reader has a slot.
func (b *backfill) prepare(ctx context.Context) error {
	return execAll(ctx, b.database.url, "TRUNCATE bench_backfilled", fmt.Sprintf(fillBackfilled, b.options.transactionRows),
		"VACUUM (FREEZE, ANALYZE) bench_backfilled", "CHECKPOINT")
}

// dropped measures a reader that drops the stream.
func (b *backfill) dropped(ctx context.Context, streaming bool) (_ []sample, err error) {
	name, args := "receive", []string{"proto_version '1'"}
	if streaming {
		name, args = "receive streamed", []string{"proto_version '2'", "streaming 'on'"}
	}
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	conn, err := connectReplication(ctx, b.database.url)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close(context.WithoutCancel(ctx))) }()
	slot := b.slot(strings.ReplaceAll(lineBackfill+" "+name, " ", "_"))
	if _, err := pglogrepl.CreateReplicationSlot(ctx, conn, slot, "pgoutput", pglogrepl.CreateReplicationSlotOptions{Temporary: true}); err != nil {
		return nil, fmt.Errorf("create slot: %w", err)
	}
	if _, err := conn.Exec(ctx, "SET wal_sender_timeout = 0").ReadAll(); err != nil { // the reader answers no keepalive
		return nil, err
	}
	if streaming {
		if _, err := conn.Exec(ctx, "SET logical_decoding_work_mem = '4MB'").ReadAll(); err != nil { // as in package cdc
			return nil, err
		}
	}
	if err := startReplication(ctx, conn, slot, args...); err != nil {
		return nil, fmt.Errorf("start replication: %w", err)
	}
	reading, stop := context.WithCancel(ctx)
	var failure error
	done := make(chan struct{})
	go func() {
		defer close(done)
		failure = dropChanges(reading, conn, b.options.transactionRows+1)
	}()
	defer func() { stop(); <-done }()
	return b.run(ctx, name, "pgoutput to nothing, from the commit", os.Getpid(), func(string, pglogrepl.LSN) error {
		<-done
		return failure
	})
}

// dropChanges reads the stream until a number of changed rows has arrived.
func dropChanges(ctx context.Context, conn *pgconn.PgConn, changes int) error {
	// A context that can end would cost more for each message than receiving it.
	defer context.AfterFunc(ctx, func() { _ = conn.Conn().Close() })() // receiving then fails
	endless := context.Background()
	for changes > 0 {
		message, err := conn.ReceiveMessage(endless)
		if err != nil {
			return fmt.Errorf("receive: %w", err)
		}
		switch m := message.(type) {
		case *pgproto3.ErrorResponse:
			return fmt.Errorf("receive: %w", pgconn.ErrorResponseToPgError(m))
		case *pgproto3.CopyData:
			change, _ := look(m.Data)
			changes -= change
		}
	}
	return nil
}

// read measures the daemon, with or without a spool.
func (b *backfill) read(ctx context.Context, spooled bool) (_ []sample, err error) {
	name, edits := "daemon", []string(nil)
	if spooled {
		if b.known["source.spool"] == "" {
			return nil, nil
		}
		name, edits = "spool", []string{"source: {", "source: {spool: " + spoolSize + ", "}
	}
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	d, err := b.install(ctx, sinkRedis, lineBackfill+"-"+name, backfilled)
	if err != nil {
		return nil, err
	}
	edits = append(edits, d.prefix, d.prefix+name+"-", "[view.yaml]", "[view.yaml, own.yaml]")
	if err := errors.Join(d.editConfig("", edits...), d.writeView("own.yaml", []byte(ownView))); err != nil {
		return nil, err
	}
	d.views = 2
	if err := d.startReady(ctx); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	before, err := b.writeOwn(ctx, name)
	if err != nil {
		return nil, err
	}
	if _, err := d.until(ctx, func(s status) bool { return pglogrepl.LSN(min(s.Projectors[0].LSN, s.Projectors[1].LSN)) >= before }); err != nil {
		return nil, err
	}
	return b.run(ctx, name, "a read of an own write in another table", d.process.PID(), func(mark string, after pglogrepl.LSN) error {
		return d.awaitMark(ctx, "own/1", after.String(), mark)
	})
}

// writeOwn changes the small table, and returns a position after the commit.
func (b *backfill) writeOwn(ctx context.Context, mark string) (after pglogrepl.LSN, err error) {
	if _, err := b.conn.Exec(ctx, "UPDATE bench_own SET mark = $1", mark); err != nil {
		return 0, err
	}
	err = b.conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&after)
	return after, err
}
