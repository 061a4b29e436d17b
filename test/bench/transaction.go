package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
)

// large is a view of a table that one transaction fills.
var large = itemsOf("large", "public.bench_large")

// lineTransaction is the sample.Sink that connects the large transaction with the time of receiving it. No service has
// this name.
const lineTransaction = "transaction"

// measureTransaction measures one transaction that inserts many rows. The limit is a reader that drops them. The daemon
// is measured from its request for the stream until every document is in Redis.
func measureTransaction(ctx context.Context, r *round) (_ []sample, err error) {
	err = execAll(ctx, r.database.url, "CREATE TABLE bench_large (LIKE bench_items INCLUDING ALL)", "ALTER PUBLICATION "+publication+" ADD TABLE bench_large")
	if err != nil {
		return nil, err
	}
	d, err := r.install(ctx, sinkRedis, lineTransaction, large)
	if err != nil {
		return nil, err
	}
	if err := d.once(ctx); err != nil {
		return nil, err
	}
	t := task{Source: r.database.url, Slot: r.slot("receive_" + lineTransaction)}
	if err := execAll(ctx, t.Source, fmt.Sprintf("SELECT pg_create_logical_replication_slot('%s', 'pgoutput')", t.Slot)); err != nil {
		return nil, err
	}
	rows := r.options.transactionRows
	if t.Mark, err = insertAtOnce(ctx, t.Source, rows); err != nil {
		return nil, err
	}
	received, err := r.worker(ctx, "receive", t)
	if err != nil {
		return nil, err
	}
	limit := received.Phases[0].sample("receive transaction", "pgoutput to nothing; one transaction")
	limit.Sink, limit.Limit, limit.Apart = lineTransaction, lineReceive, true
	if err := d.start(ctx); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	p, s, err := d.drain(ctx, t.Mark, rows)
	if err != nil {
		return nil, err
	}
	if n := s.Projectors[0].Documents; n < rows {
		return nil, fmt.Errorf("%d documents were written, the transaction has %d rows", n, rows)
	}
	out := p.sample(lineTransaction, "rows of one transaction, into Redis")
	out.Sink, out.Documents, out.Apart = lineTransaction, s.Projectors[0].Documents, true
	return []sample{limit, out}, nil
}

// insertAtOnce fills the table in one transaction, and returns a mark after it, like that of a backlog.
func insertAtOnce(ctx context.Context, url string, rows int) (pglogrepl.LSN, error) {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return 0, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if _, err := conn.Exec(ctx, fillTable("bench_large", rows)); err != nil {
		return 0, fmt.Errorf("commit %d rows: %w", rows, err)
	}
	mark, err := currentPosition(ctx, conn)
	if err != nil {
		return 0, err
	}
	_, err = conn.Exec(ctx, "UPDATE bench_large SET status = 'last' WHERE id = 1")
	return mark, err
}

// currentPosition returns the end of the source's log.
func currentPosition(ctx context.Context, conn *pgx.Conn) (pglogrepl.LSN, error) {
	var text string
	if err := conn.QueryRow(ctx, "SELECT pg_current_wal_insert_lsn()::text").Scan(&text); err != nil {
		return 0, fmt.Errorf("position of the source: %w", err)
	}
	return pglogrepl.ParseLSN(text)
}
