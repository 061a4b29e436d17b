package migrations_test

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestNumbersHaveNoHoles(t *testing.T) {
	for i, m := range migrations.All() {
		if m.Number != i+1 || m.Name == "" || strings.Contains(m.SQL, "COMMIT") {
			t.Errorf("migration %d of the list is %d %q", i+1, m.Number, m.Name)
		}
	}
}

func TestApplyOnceThoughManyDoIt(t *testing.T) {
	db := devstack.Postgres(t)
	before, err := migrations.Status(t.Context(), db.Conn(t.Context()))
	if err != nil || len(before) != len(migrations.All()) || before[0].AppliedAt != nil {
		t.Fatalf("status of a fresh database: %+v, %v", before, err)
	}
	counts := make([]int, 4)
	var group errgroup.Group
	for i := range counts {
		conn := db.Conn(t.Context())
		group.Go(func() error {
			applied, err := migrations.Apply(t.Context(), conn)
			counts[i] = len(applied)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	total := 0
	for _, n := range counts {
		total += n
	}
	if total != len(migrations.All()) {
		t.Errorf("%v migrations applied by each, want %d in all", counts, len(migrations.All()))
	}
	db.Exec("INSERT INTO lanternist.migrations VALUES (900, 'of tomorrow')")
	after, err := migrations.Status(t.Context(), db.Conn(t.Context()))
	if err != nil || len(after) != total+1 || after[0].AppliedAt == nil || after[total-1].Unknown || !after[total].Unknown {
		t.Errorf("status: %+v, %v", after, err)
	}
}

// The printed script may be run again, over what it has made and what has been written since.
func TestScriptCanBeRepeated(t *testing.T) {
	db := devstack.Postgres(t)
	role := newRole(t, db)
	conn := db.Conn(t.Context())
	for range 2 {
		if _, err := conn.Exec(t.Context(), migrations.Script(role), pgx.QueryExecModeSimpleProtocol); err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Exec(t.Context(), `SELECT lanternist.append('order-1', -1, '[{"type": "order.placed"}]')`); err != nil {
			t.Fatal(err)
		}
	}
	if applied, err := migrations.Apply(t.Context(), conn); err != nil || len(applied) != 0 {
		t.Errorf("applied after the script: %v, %v", applied, err)
	}
	var version int
	if err := conn.QueryRow(t.Context(), "SELECT version FROM lanternist.streams").Scan(&version); err != nil || version != 2 {
		t.Errorf("version %d, %v", version, err)
	}
}

// A role with the printed rights can use everything that they permit, and can write to the event store only through its
// functions.
func TestRights(t *testing.T) {
	db := devstack.Postgres(t)
	role := newRole(t, db)
	conn := db.Conn(t.Context())
	if _, err := conn.Exec(t.Context(), "SET ROLE "+role); err != nil {
		t.Fatal(err)
	}
	_, err := migrations.Apply(t.Context(), conn)
	if _, ok := errors.AsType[*migrations.RightError](err); !ok || !strings.Contains(err.Error(), "lanternist migrations print") {
		t.Fatalf("without the right to make a schema: %v", err)
	}
	if _, err := migrations.Apply(t.Context(), db.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	db.Exec(migrations.Grants(role))
	if applied, err := migrations.Apply(t.Context(), conn); err != nil || len(applied) != 0 {
		t.Errorf("nothing is left to apply, and that takes no rights: %v, %v", applied, err)
	}
	for _, allowed := range []string{
		`SELECT lanternist.context('{"correlation_id": "c"}')`,
		`SELECT lanternist.emit('order.shipped', 'order-1', '{"by": "air"}')`,
		`INSERT INTO lanternist.outbox (aggregatetype, aggregateid, type, payload) VALUES ('order', '1', 'order.shipped', '{}')`,
		`DELETE FROM lanternist.outbox`,
		`SELECT lanternist.append('order-1', 0, '[{"type": "order.placed"}]')`,
		`SELECT lanternist.append_all('[{"stream": "order-1", "expected_version": 1, "events": [{"type": "order.shipped"}]}]')`,
		`SELECT data FROM lanternist.events`,
	} {
		if _, err := conn.Exec(t.Context(), allowed); err != nil {
			t.Errorf("%s: %v", allowed, err)
		}
	}
	for _, refused := range []string{
		`INSERT INTO lanternist.events (stream, version, event_id, type) VALUES ('order-1', 9, gen_random_uuid(), 't')`,
		`UPDATE lanternist.streams SET version = 0`, `DELETE FROM lanternist.events`, `DELETE FROM lanternist.migrations`,
	} {
		if _, err := conn.Exec(t.Context(), refused); err == nil {
			t.Errorf("%s: allowed", refused)
		}
	}
}

// The functions write to the log, in order. What a transaction wrote that was rolled back is not sent.
func TestMessages(t *testing.T) {
	db := migrated(t)
	db.Exec("CREATE PUBLICATION p", "SELECT pg_create_logical_replication_slot('"+db.Name()+"', 'pgoutput')",
		`SELECT lanternist.context('{"correlation_id": "c-1"}'), lanternist.emit('order.shipped', 'order-1', '{"by": "air"}', version => 2,
			event_id => '0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11')`,
		`BEGIN; SELECT lanternist.emit('order.lost', 'order-1'); ROLLBACK`)
	// A message is 'M', a byte of flags, 8 of the position, the prefix with a zero, 4 of the length, and the content.
	rows, err := db.Conn(t.Context()).Query(t.Context(), `SELECT substring(data FROM 11) FROM pg_logical_slot_get_binary_changes($1, NULL, NULL,
		'proto_version', '1', 'publication_names', 'p', 'messages', 'true') WHERE get_byte(data, 0) = ascii('M')`, db.Name())
	if err != nil {
		t.Fatal(err)
	}
	messages, err := pgx.CollectRows(rows, pgx.RowTo[[]byte])
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range messages {
		prefix, content, _ := bytes.Cut(m, []byte{0})
		got = append(got, string(prefix)+" "+string(content[4:]))
	}
	want := []string{
		`lanternist.context {"correlation_id": "c-1"}`,
		`lanternist.event {"data": {"by": "air"}, "type": "order.shipped", "subject": "order-1", "version": 2, ` +
			`"event_id": "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11", "metadata": null, "causation_id": null, "correlation_id": null}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("messages\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// newRole creates a role without rights, which is dropped after the test.
func newRole(t *testing.T, db *devstack.Database) string {
	role := db.Name() + "_app"
	db.Exec("CREATE ROLE " + role)
	t.Cleanup(func() { db.Exec("DROP OWNED BY "+role, "DROP ROLE "+role) })
	return role
}

// migrated returns a database with everything applied.
func migrated(t *testing.T, opts ...devstack.DatabaseOption) *devstack.Database {
	t.Helper()
	db := devstack.Postgres(t, opts...)
	if _, err := migrations.Apply(t.Context(), db.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	return db
}

// TestEveryVersionOfPostgres runs on the oldest and the newest version, unless LANTERNIST_POSTGRES_VERSIONS names others.
func TestEveryVersionOfPostgres(t *testing.T) {
	versions := cmp.Or(os.Getenv("LANTERNIST_POSTGRES_VERSIONS"), "14,18")
	for version := range strings.SplitSeq(versions, ",") {
		t.Run(version, func(t *testing.T) {
			migrated(t, devstack.Version(version)).Exec(
				`SELECT lanternist.append('order-1', 0, '[{"type": "order.placed", "event_id": "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11"}]')`,
				`SELECT lanternist.append('order-1', 0, '[{"type": "order.placed", "event_id": "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11"}]')`,
				`SELECT lanternist.append_all('[{"stream": "order-1", "events": [{"type": "order.shipped"}]}]')`,
				`SELECT lanternist.context('{}'), lanternist.emit('order.shipped', 'order-1')`,
				migrations.Script("postgres"))
		})
	}
}
