package main

import (
	"context"
	"fmt"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/devstack"
)

const (
	table       = "public.bench_items"
	publication = "bench"
)

// backlogCycle is the length of the backlog's pattern: 20 changes are 16 updates, 3 inserts and 1 delete. A transaction
// has half of them.
const backlogCycle = 20

const createTable = `
CREATE TABLE bench_items (
	id          bigint PRIMARY KEY,
	customer_id bigint NOT NULL,
	status      text NOT NULL,
	amount      numeric(12,2) NOT NULL,
	note        text NOT NULL,
	updated_at  timestamptz NOT NULL
);
CREATE FUNCTION bench_note(n bigint) RETURNS text LANGUAGE sql IMMUTABLE AS $$
	SELECT format('Parcel %s for the house at number %s; ring twice, or leave it with the neighbours', n, n % 997)
$$;
CREATE FUNCTION bench_status(n bigint) RETURNS text LANGUAGE sql IMMUTABLE AS $$
	SELECT (ARRAY['new', 'paid', 'packed', 'shipped', 'delivered', 'returned'])[1 + n % 6]
$$;
CREATE PUBLICATION bench FOR TABLE bench_items WITH (publish_via_partition_root = true);
`

func fillTable(name string, rows int) string {
	return fmt.Sprintf(`
INSERT INTO %s
SELECT n, n %% 5000 + 1, bench_status(n), n %% 100000 / 100.0, bench_note(n), timestamptz '2026-01-01 00:00:00Z' + n * interval '1 second'
FROM generate_series(1, %d::bigint) AS n`, name, rows)
}

// createBacklog creates a procedure that makes the changes on the server, which is many times faster than single
// statements. Updates go through the first rows by a stride, so neighbours in the log are not neighbours in the table.
// No row is updated again before all others. The last rows are those that are deleted.
const createBacklog = `
CREATE PROCEDURE bench_backlog(changes bigint, updatable bigint, stride bigint, rows bigint) LANGUAGE plpgsql AS $$
DECLARE
	updated bigint := 0; inserted bigint := 0; deleted bigint := 0; key bigint;
BEGIN
	FOR n IN 0 .. changes - 1 LOOP
		IF n % 20 = 19 THEN
			deleted := deleted + 1;
			DELETE FROM bench_items WHERE id = updatable + deleted;
		ELSIF n % 20 >= 16 THEN
			inserted := inserted + 1;
			key := rows + inserted;
			INSERT INTO bench_items VALUES (key, key % 5000 + 1, 'new', key % 100000 / 100.0, bench_note(key), timestamptz '2026-02-01 00:00:00Z' + n * interval '1 millisecond');
		ELSE
			key := 1 + updated * stride % updatable;
			updated := updated + 1;
			UPDATE bench_items SET status = bench_status(key + n), amount = amount + 0.25, note = bench_note(key + n),
			       updated_at = timestamptz '2026-02-01 00:00:00Z' + n * interval '1 millisecond' WHERE id = key;
		END IF;
		IF n % 10 = 9 THEN COMMIT; END IF;
	END LOOP;
END $$`

// createRepeat creates a procedure that executes any other statement repeatedly, with the parameter 0, 1, 2 …
const createRepeat = `
CREATE PROCEDURE bench_repeat(statement text, times bigint) LANGUAGE plpgsql AS $$
BEGIN
	FOR n IN 0 .. times - 1 LOOP
		EXECUTE statement USING n;
		IF n % 10 = 9 THEN COMMIT; END IF;
	END LOOP;
END $$`

// database is one run's database.
type database struct {
	server string // URL of the server's own database
	name   string
	url    string
}

// createDatabase creates a database with the filled table and its publication.
func createDatabase(ctx context.Context, server, name string, o options) (*database, error) {
	d := &database{server: server, name: name, url: devstack.OnDatabase(server, name)}
	if err := execAll(ctx, server, "CREATE DATABASE "+name); err != nil {
		return nil, fmt.Errorf("create database: %w", err)
	}
	err := execAll(ctx, d.url, createTable, createBacklog, createRepeat, fillTable(table, o.rows), "VACUUM (FREEZE, ANALYZE) "+table)
	if err != nil {
		return nil, fmt.Errorf("create table: %w", err)
	}
	return d, nil
}

// backlog describes what was committed after the slots were created.
type backlog struct {
	// changes is the number of single-row changes.
	changes int
	// mark is a position after all of the backlog's transactions except the last one. A reader passes it when it
	// has applied all the others. The last transaction makes it pass without waiting for a keepalive.
	mark pglogrepl.LSN
	// bytes is the size of its WAL.
	bytes uint64
}

// makeBacklog commits the changes while nothing reads them. When it returns, they are on disk.
func (d *database) makeBacklog(ctx context.Context, o options) (b backlog, err error) {
	conn, err := pgx.Connect(ctx, d.url)
	if err != nil {
		return b, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	first, err := currentPosition(ctx, conn)
	if err != nil {
		return b, fmt.Errorf("make backlog: %w", err)
	}
	updatable := o.rows - o.changes/backlogCycle
	call := fmt.Sprintf("CALL bench_backlog(%d, %d, %d, %d)", o.changes, updatable, strideFor(updatable), o.rows)
	if b.mark, err = callQuickly(ctx, conn, call); err != nil {
		return b, fmt.Errorf("make backlog: %w", err)
	}
	if _, err := conn.Exec(ctx, "UPDATE bench_items SET status = 'last' WHERE id = $1", lastKey); err != nil {
		return b, fmt.Errorf("make backlog: %w", err)
	}
	if _, err := conn.Exec(ctx, "CHECKPOINT"); err != nil {
		return b, fmt.Errorf("make backlog: %w", err)
	}
	b.changes, b.bytes = o.changes+1, uint64(b.mark-first)
	return b, nil
}

// commitEach commits a statement the given number of times, in transactions of ten. It returns a mark after them, which
// a reader passes without further commits.
func (d *database) commitEach(ctx context.Context, statement string, times int) (mark pglogrepl.LSN, err error) {
	conn, err := pgx.Connect(ctx, d.url)
	if err != nil {
		return 0, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	call := fmt.Sprintf("CALL bench_repeat($statement$%s$statement$, %d)", statement, times)
	if mark, err = callQuickly(ctx, conn, call); err != nil {
		return 0, fmt.Errorf("commit changes: %w", err)
	}
	_, err = conn.Exec(ctx, "SELECT pg_logical_emit_message(true, 'bench', '')")
	return mark, err
}

// callQuickly calls a procedure whose commits do not wait for the disk. It returns the position after them.
func callQuickly(ctx context.Context, conn *pgx.Conn, call string) (pglogrepl.LSN, error) {
	for _, sql := range []string{"SET synchronous_commit = off", call, "SET synchronous_commit = on"} {
		if _, err := conn.Exec(ctx, sql, pgx.QueryExecModeSimpleProtocol); err != nil {
			return 0, err
		}
	}
	return currentPosition(ctx, conn)
}

// lastKey is the id of the row that the backlog's last transaction changes.
const lastKey = 1

// strideFor returns a step that visits each of n numbers once before it returns to the first.
func strideFor(n int) int {
	stride := min(48_271, max(1, n-1))
	for gcd(stride, n) != 1 {
		stride--
	}
	return stride
}

func gcd(a, b int) int {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// drop removes the database with its slots.
func (d *database) drop(ctx context.Context) error {
	err := execAll(ctx, d.server, // the slot of a killed daemon may still be in use
		fmt.Sprintf("SELECT pg_terminate_backend(active_pid, 10000) FROM pg_replication_slots WHERE database = '%s' AND active", d.name),
		fmt.Sprintf("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = '%s' AND NOT active", d.name),
		fmt.Sprintf("DROP DATABASE %s WITH (FORCE)", d.name))
	if err != nil {
		return fmt.Errorf("drop database %s: %w", d.name, err)
	}
	return nil
}

// execAll runs statements on a new connection.
func execAll(ctx context.Context, url string, statements ...string) error {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	return execEach(ctx, conn, statements...)
}

// execEach runs statements, each in its own transaction.
func execEach(ctx context.Context, conn *pgx.Conn, statements ...string) error {
	for _, sql := range statements {
		if _, err := conn.Exec(ctx, sql); err != nil {
			return err
		}
	}
	return nil
}
