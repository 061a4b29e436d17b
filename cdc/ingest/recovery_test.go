package ingest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
)

// missedChange is a migration that changes rows without events. In its SQL, @ is the table and $P the publication. The
// table has the rows 1 to 20, with at least the columns id and n.
type missedChange struct {
	name, create string
	sql          []string
	want         string  // the kinds of the recovered events, each with its count
	columns      []int16 // in doubt
	loaded       bool    // the table is loaded again, or is another one
}

const (
	plainTable = "CREATE TABLE @ (id int PRIMARY KEY, n int)"
	rangeTable = plainTable + " PARTITION BY RANGE (id); CREATE TABLE @_a PARTITION OF @ FOR VALUES FROM (MINVALUE) TO (6); " +
		"CREATE TABLE @_b PARTITION OF @ FOR VALUES FROM (6) TO (30)"
	copyTable  = "CREATE TABLE @_new (n int, id int PRIMARY KEY); INSERT INTO @_new SELECT n, id FROM @"
	threeRows  = "INSERT INTO @ (id, n) VALUES (21, 0); UPDATE @ SET n = 0 WHERE id = 2; DELETE FROM @ WHERE id = 3"
	recomputed = "ALTER TABLE @ ALTER n TYPE int USING CASE WHEN id <= 3 THEN -n ELSE n END"
)

var missedChanges = []missedChange{
	{name: "widened", sql: []string{"ALTER TABLE @ ALTER n TYPE bigint"}, columns: []int16{2}},
	{name: "retyped", sql: []string{"ALTER TABLE @ ALTER n TYPE text"}, want: "G1 U20", columns: []int16{2}},
	{name: "recomputed", sql: []string{recomputed}, want: "G1 U3", columns: []int16{2}},
	{name: "full_identity", create: plainTable + "; ALTER TABLE @ REPLICA IDENTITY FULL",
		sql: []string{recomputed, "UPDATE @ SET n = n WHERE id = 1"}, want: "G1 U2", columns: []int16{2}},
	{name: "domain_dropped", create: "CREATE DOMAIN @_d AS int; CREATE TABLE @ (id int PRIMARY KEY, n @_d)", want: "G1 U2",
		sql: []string{threeRows, "ALTER TABLE @ ALTER n TYPE int; DROP DOMAIN @_d"}, columns: []int16{2}},
	{name: "shifted", sql: []string{"ALTER TABLE @ ALTER id TYPE int USING id + 1"}, want: "D1 G1 I1 U19"},
	{name: "labelled", create: "CREATE TYPE @_e AS ENUM ('a'); CREATE TABLE @ (id int PRIMARY KEY, n int, e @_e DEFAULT 'a')",
		sql: []string{"ALTER TYPE @_e RENAME VALUE 'a' TO 'b'"}, want: "G1 U20", columns: []int16{3}},
	{name: "composite", create: "CREATE TYPE @_c AS (a int); CREATE TABLE @ (id int PRIMARY KEY, n int, c @_c DEFAULT '(1)')",
		sql: []string{"ALTER TYPE @_c ADD ATTRIBUTE b int"}, want: "G1 U20", columns: []int16{3}},
	{name: "labelled_inside", want: "G1 U20", columns: []int16{3}, sql: []string{"ALTER TYPE @_e RENAME VALUE 'a' TO 'b'"},
		create: "CREATE TYPE @_e AS ENUM ('a'); CREATE TYPE @_c AS (e @_e); CREATE TABLE @ (id int PRIMARY KEY, n int, c @_c DEFAULT '(a)')"},
	{name: "partition_dropped", create: rangeTable, sql: []string{"INSERT INTO @ VALUES (-1, 1)", "DROP TABLE @_a"}, want: "D6 G1"},
	{name: "partition_refilled", create: rangeTable, sql: []string{"TRUNCATE @_a", "INSERT INTO @ VALUES (1, 7)"}, want: "D4 G1"},
	{name: "partition_attached", create: rangeTable, want: "G1 I1",
		sql: []string{"CREATE TABLE @_c (LIKE @); INSERT INTO @_c VALUES (30, 1)", "ALTER TABLE @ ATTACH PARTITION @_c FOR VALUES FROM (30) TO (40)"}},
	{name: "partition_unseen", create: rangeTable, want: "D1 G1",
		sql: []string{"CREATE TABLE @_c PARTITION OF @ DEFAULT", "INSERT INTO @ VALUES (30, 1)", "DROP TABLE @_c"}},
	{name: "partition_emptied", create: rangeTable, want: "D1 G1",
		sql: []string{"CREATE TABLE @_c PARTITION OF @ DEFAULT", "INSERT INTO @ VALUES (30, 1)", "TRUNCATE @_c"}},
	{name: "hole", sql: []string{"ALTER PUBLICATION $P DROP TABLE @", threeRows}, want: "D1 G1 I1 U1"},
	{name: "empty_hole", sql: []string{"ALTER PUBLICATION $P DROP TABLE @", "ALTER PUBLICATION $P ADD TABLE @"}, want: "G1"},
	{name: "swapped", sql: []string{copyTable, "DROP TABLE @; ALTER TABLE @_new RENAME TO @; ALTER PUBLICATION $P ADD TABLE @", threeRows},
		want: "D1 G1 I1 U1", loaded: true},
	{name: "renamed_away", want: "G1 I20 T1", loaded: true, sql: []string{copyTable,
		"ALTER TABLE @ RENAME TO @_old; ALTER TABLE @_new RENAME TO @; ALTER PUBLICATION $P ADD TABLE @", "DELETE FROM @_old", threeRows}},
	{name: "renamed_back", want: "G1 I19 T1", loaded: true, sql: []string{
		"ALTER TABLE @ RENAME TO @_old; DELETE FROM @_old WHERE id = 9; ALTER TABLE @_old RENAME TO @", threeRows, copyTable,
		"DROP TABLE @; ALTER TABLE @_new RENAME TO @; ALTER PUBLICATION $P ADD TABLE @"}},
	{name: "rekeyed", create: rangeTable, want: "G1 I15 T1", loaded: true,
		sql: []string{"ALTER TABLE @ DROP CONSTRAINT @_pkey, ADD PRIMARY KEY (id, n)", "INSERT INTO @ VALUES (-1, 1)", "DROP TABLE @_a"}},
}

// The tables are changed while the daemon is stopped, so the recovered events are known exactly.
func TestMissedChangesAreRecovered(t *testing.T) {
	t.Parallel()
	versions(t, func(t *testing.T, db *devstack.Database) { recoverAfterStop(t, db, missedChanges) })
}

func TestNarrowedPublicationIsNoticed(t *testing.T) {
	t.Parallel()
	recoverAfterStop(t, devstack.Postgres(t), []missedChange{{name: "narrowed", want: "D1 G1 U1", sql: []string{
		"ALTER PUBLICATION $P SET (publish = 'insert')", threeRows, "ALTER PUBLICATION $P SET (publish = 'insert, update, delete, truncate')"}}})
}

func recoverAfterStop(t *testing.T, db *devstack.Database, cases []missedChange) {
	exec := func(c missedChange, statements ...string) {
		for _, sql := range statements {
			db.Exec(strings.NewReplacer("@", c.name, "$P", db.Name()).Replace(sql))
		}
	}
	var names []string
	for _, c := range cases {
		exec(c, cmp.Or(c.create, plainTable))
		names = append(names, "public."+c.name)
	}
	d := newDeployment(t, db, names...)
	_, end := d.watch(db)
	for _, c := range cases {
		exec(c, "INSERT INTO @ SELECT i, i FROM generate_series(1, 20) i")
	}
	d.reach(db)
	stopped, _ := d.mirror.Progress()
	end()
	for _, c := range cases {
		exec(c, c.sql...)
	}
	_, _, end = d.startWatch()
	defer end()
	for _, c := range cases {
		var oid uint32
		d.must(db.Conn(t.Context()).QueryRow(t.Context(), "SELECT $1::text::regclass::oid", c.name).Scan(&oid))
		d.awaitRecovered(oid)
		copied, recovered := d.consume(c.name)
		if want := sourceRows(t, db, c.name); !maps.Equal(copied, want) || recovered != c.want {
			t.Errorf("%s: recovered are %q, want %q; the copy has %v, want %v", c.name, recovered, c.want, copied, want)
		}
		state, _, _ := d.mirror.LoadState(oid)
		if doubt := d.mirror.Doubt(oid); state.LoadedAt > stopped.LSN != c.loaded || !slices.Equal(doubt.Columns, c.columns) {
			t.Errorf("%s: loaded at %v after a stop at %v, with the doubt %+v", c.name, state.LoadedAt, stopped.LSN, doubt)
		}
	}
	d.checkJournal()
}

// awaitRecovered waits until the comparison of a table has ended.
func (d *deployment) awaitRecovered(oid uint32) {
	d.t.Helper()
	devstack.Eventually(d.t, time.Minute, func() error {
		if doubt := d.mirror.Doubt(oid); doubt.Open || doubt.Ended.LSN == 0 {
			return fmt.Errorf("table %d has the doubt %+v", oid, doubt)
		}
		return nil
	})
}

// eventsOf returns the journal's events of the tables with a name, and their gaps.
func (d *deployment) eventsOf(table string) (events []*event.Event) {
	for seq := d.journal.First(); seq <= d.journal.Head().Offset.Sequence(); seq++ {
		b, err := d.journal.Read(d.t.Context(), seq)
		d.must(err)
		for ev := range eventsOf(b.Parts) {
			if gap, _ := event.GapOf(ev); gap.Table == "public."+table || ev.Schema != nil && ev.Schema.Name == table {
				events = append(events, ev)
			} else if ev.Op == event.Message || ev.Op == event.Gap && HasGap(b) {
				d.t.Errorf("batch %d has a %s: %s", seq, ev.Op, ev.Content)
			}
		}
	}
	return events
}

// consume returns n by id as a consumer has it, and the recovered events as in missedChange.want. Like a view, the
// consumer skips updates that change nothing.
func (d *deployment) consume(table string) (copied map[string]string, recovered string) {
	copied, counts := map[string]string{}, map[event.Op]int{}
	for _, ev := range d.eventsOf(table) {
		if ev.Transaction.Recovered {
			if counts[ev.Op]++; counts[event.Gap] == 0 {
				d.t.Errorf("%s: difference %v comes before the gap", table, ev.Offset)
			}
		}
		if ev.Op == event.Truncate {
			clear(copied)
		}
		if ev.BeforeComplete && slices.Equal(ev.Before, ev.After) {
			continue
		}
		if ev.Before != nil {
			delete(copied, textOf(ev, ev.Before, "id"))
		}
		if ev.After != nil {
			copied[textOf(ev, ev.After, "id")] = textOf(ev, ev.After, "n")
		}
	}
	for _, op := range slices.Sorted(maps.Keys(counts)) {
		recovered += fmt.Sprintf(" %c%d", byte(op), counts[op])
	}
	return copied, strings.TrimSpace(recovered)
}

func textOf(ev *event.Event, r row.Row, column string) string {
	return string(r.Column(ev.Schema.Column(column)).Text)
}

func sourceRows(t *testing.T, db *devstack.Database, table string) (rows map[string]string) {
	conn := db.Conn(t.Context())
	defer conn.Close(t.Context())
	if err := conn.QueryRow(t.Context(), "SELECT jsonb_object_agg(id, n::text) FROM "+table).Scan(&rows); err != nil {
		t.Fatal(err)
	}
	return rows
}

// repeat runs a statement with ascending numbers from first on, until the returned function is called.
func repeat(t *testing.T, db *devstack.Database, sql string, first int) (stop func() (last int)) {
	conn, next := db.Conn(t.Context()), first
	var stopped atomic.Bool
	var writing sync.WaitGroup
	writing.Go(func() {
		for ; !stopped.Load(); next++ {
			if _, err := conn.Exec(t.Context(), strings.ReplaceAll(sql, "#", strconv.Itoa(next))); err != nil {
				t.Error(err)
				return
			}
		}
	})
	return sync.OnceValue(func() int {
		stopped.Store(true)
		writing.Wait()
		return next - 1
	})
}

// Updates move rows with a stale TOASTed value to keys that were compared already, and a second migration follows.
func TestComparisonUnderWrites(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE t (id int PRIMARY KEY, n text)", "ALTER TABLE t ALTER n SET STORAGE EXTERNAL")
	d := newDeployment(t, db, "public.t")
	_, end := d.watch(db)
	defer end()
	oid := d.catalog[0].OID
	db.Exec("INSERT INTO t SELECT i, (SELECT string_agg(md5(k::text), '') FROM generate_series(1, 80) k) FROM generate_series(1, 600) i")
	stop := repeat(t, db, "UPDATE t SET id = -id WHERE abs(id) = 1 + # * 7 % 600", 0)
	defer stop()
	db.Exec("ALTER TABLE t ALTER n TYPE text USING n || 'a'")
	devstack.Eventually(t, time.Minute, func() error {
		if _, recovered := d.consume("t"); recovered == "" {
			return errors.New("no difference yet")
		}
		return nil
	})
	db.Exec("ALTER TABLE t ALTER n TYPE text USING n || 'b'")
	devstack.Eventually(t, time.Minute, func() error {
		copied, _ := d.consume("t")
		for id, n := range copied {
			if !strings.HasSuffix(n, "ab") {
				return fmt.Errorf("row %s is stale, with the doubt %+v", id, d.mirror.Doubt(oid))
			}
		}
		return nil
	})
	stop()
	d.awaitRecovered(oid)
	d.reach(db)
	if copied, recovered := d.consume("t"); !maps.Equal(copied, sourceRows(t, db, "t")) || strings.Contains(recovered, "T") {
		t.Errorf("the copy differs, or was truncated: %s", recovered)
	}
}

func TestLaterEventsWaitForMissedOnes(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE events (stream int, version int, PRIMARY KEY (stream, version))")
	d := newDeployment(t, db, "public.events")
	d.role = func(*row.Schema) Role { return EventStore }
	_, end := d.watch(db)
	defer end()
	db.Exec("ALTER PUBLICATION " + db.Name() + " DROP TABLE events; INSERT INTO events SELECT s, v FROM generate_series(1, 3) s, generate_series(1, 400) v")
	stop := repeat(t, db, "INSERT INTO events SELECT generate_series(1, 3), #", 401)
	defer stop()
	d.awaitRecovered(d.catalog[0].OID)
	last := stop()
	d.reach(db)
	have := map[string]int{}
	for _, ev := range d.eventsOf("events") {
		if ev.Op == event.Gap {
			continue
		}
		stream := textOf(ev, ev.After, "stream")
		if have[stream]++; textOf(ev, ev.After, "version") != strconv.Itoa(have[stream]) {
			t.Fatalf("event %d of stream %s is %q", have[stream], stream, ev.After)
		}
	}
	if !maps.Equal(have, map[string]int{"1": last, "2": last, "3": last}) {
		t.Errorf("the streams have %v events, want %d", have, last)
	}
}

// Nothing is written after the migration, so only the catalog shows the new key.
func TestKeyChangesDuringALoad(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL)", "INSERT INTO t VALUES (1, 2)")
	d := newDeployment(t, db, "public.t")
	d.open()
	d.must(d.mirror.StartLoad(d.catalog[0], []mirror.LoadRange{{}}))
	d.close()
	db.Exec("UPDATE t SET n = 3", "ALTER TABLE t DROP id, ADD PRIMARY KEY (n)")
	_, end := d.watch(db)
	end()
}

func TestTableIsReplacedBeforeItsFirstCheck(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	const create = "CREATE TABLE t (id int PRIMARY KEY, n int)"
	db.Exec(create)
	d := newDeployment(t, db, "public.t")
	d.open()
	d.openTables()
	d.close()
	db.Exec("ALTER TABLE t RENAME TO former", create, "INSERT INTO t VALUES (1, 1)", "ALTER PUBLICATION "+db.Name()+" ADD TABLE t")
	_, end := d.watch(db)
	defer end()
	d.awaitRecovered(d.catalog[0].OID)
	if _, recovered := d.consume("t"); recovered != "G1 I1 T1" {
		t.Errorf("recovered are %q", recovered)
	}
}

func TestDroppedColumnMovesTheOffset(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE t (id int PRIMARY KEY, n int)")
	d := newDeployment(t, db, "public.t")
	await, end := d.watch(db)
	defer end()
	before := d.mirror.Position()
	db.Exec("ALTER TABLE t DROP n")
	await("public.t", func(s TableState) bool { return len(s.Now.Columns) == 1 && d.mirror.Position() > before })
}

func TestStartAfterRecoveredTransactions(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE t (id int PRIMARY KEY, n int)")
	d := newDeployment(t, db, "public.t")
	_, end := d.watch(db)
	oid := d.catalog[0].OID
	db.Exec("INSERT INTO t VALUES (1, 1)", "ALTER TABLE t ALTER n TYPE int USING 2")
	d.awaitRecovered(oid)
	end()
	d.open()
	defer d.close()
	start, err := d.pump.start(t.Context())
	d.must(err)
	if tx := d.eventsOf("t")[0].Transaction; start.Gap || start.XID != tx.XID || start.CommitLSN != tx.CommitLSN || start.EndLSN < d.mirror.Doubt(oid).Ended.LSN {
		t.Errorf("the start is %+v after the source's transaction %+v", start, tx)
	}

	// Another mirror of the journal has the same doubt.
	other, err := d.mirror.OpenScratch()
	d.must(err)
	defer d.mirror.RemoveScratch()
	for seq := d.journal.First(); seq <= d.journal.Head().Offset.Sequence(); seq++ {
		b, err := d.journal.Read(t.Context(), seq)
		d.must(err)
		d.must(Apply(other, b))
	}
	if got, want := other.Doubt(oid), d.mirror.Doubt(oid); len(got.Past) != 1 || !reflect.DeepEqual(got, want) {
		t.Errorf("the doubt is %+v, want %+v", got, want)
	}
}
