package e2e

import (
	"bytes"
	"log/slog"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/store/cluster/pgstate"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// A node is started on a copy of source and state, with the role, the settings and the sinks of production.
func TestNodeOnACopy(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	c := installBooks(t, clusterOptions{})
	a, b := c.nodes[0], c.nodes[1]
	a.start().ready()
	staging := devstack.Postgres(t)
	staging.Exec(booksSchema)
	copyState(t, c.database, staging)
	observe := func() (stream int, nodes string) {
		ctx := t.Context()
		check(t, staging.Conn(ctx).QueryRow(ctx, `SELECT coalesce(active_pid, 0), (SELECT array_agg(n)::text FROM lanternist_state.nodes n)
			FROM pg_replication_slots WHERE slot_name = $1`, c.slot).Scan(&stream, &nodes))
		return stream, nodes
	}
	stream, nodes := observe()

	b.environment = slices.Concat(b.environment, []string{"DATABASE_URL=" + staging.URL(), "STATE_URL=" + staging.URL()})
	b.want(t, 2, "source-other-database", "run")
	streamNow, nodesNow := observe()
	if streamNow != stream {
		t.Errorf("production's slot is read by process %d, and was by %d", streamNow, stream)
	}
	if nodesNow != nodes {
		t.Error("the node has joined the stored nodes")
	}

	// Not even a slot that is not in use is dropped from the copy.
	a.stop()
	b.want(t, 2, "belongs to", "source", "accept-gap")
	b.want(t, 2, "belongs to", "remove", "--yes")
	observe()
}

// copyState copies the state of a running cluster at one moment, as pg_dump does.
func copyState(t *testing.T, from, to *devstack.Database) {
	ctx := t.Context()
	state, err := pgstate.Open(ctx, pgstate.Config{URL: to.URL()}, slog.New(slog.DiscardHandler))
	check(t, err)
	check(t, state.Close())
	in, out := from.Conn(ctx), to.Conn(ctx)
	tx, err := in.BeginTx(ctx, pgx.TxOptions{IsoLevel: pgx.RepeatableRead})
	check(t, err)
	defer tx.Rollback(ctx)
	rows, err := tx.Query(ctx, `SELECT c.oid::regclass::text, string_agg(format('%I %s', attname, atttypid::regtype), ', ' ORDER BY attnum)
		FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0
		WHERE relnamespace = 'lanternist_state'::regnamespace AND relkind = 'r' GROUP BY 1`)
	check(t, err)
	tables, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ Name, Columns string }])
	check(t, err)
	for _, table := range tables {
		to.Exec("CREATE TABLE IF NOT EXISTS "+table.Name+" ("+table.Columns+")", "DELETE FROM "+table.Name)
		var data bytes.Buffer
		_, err = in.PgConn().CopyTo(ctx, &data, "COPY "+table.Name+" TO STDOUT")
		check(t, err)
		_, err = out.PgConn().CopyFrom(ctx, &data, "COPY "+table.Name+" FROM STDIN")
		check(t, err)
	}
}
