package cdc_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

// problemOf returns the problem with a code, which the report must have.
func problemOf(t *testing.T, report *cdc.Report, code string) cdc.Problem {
	t.Helper()
	i := slices.IndexFunc(report.Problems, func(p cdc.Problem) bool { return p.Code == code })
	if i < 0 {
		t.Fatalf("no problem %s in %+v", code, report.Problems)
	}
	return report.Problems[i]
}

func (s *source) value(sql string) (text string) {
	s.t.Helper()
	if err := s.conn.QueryRow(s.t.Context(), sql).Scan(&text); err != nil {
		s.t.Fatalf("%s: %v", sql, err)
	}
	return text
}

const publishedNames = `SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_publication_tables`

func TestSuggestedSQLKeepsTablesWritable(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable, `CREATE TABLE nopk (a int); CREATE TABLE "two
lines" (a int); CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id);
		CREATE TABLE part PARTITION OF parts DEFAULT; ALTER TABLE part REPLICA IDENTITY NOTHING`)
	s.cfg.Tables, s.cfg.CreatePublication = []string{"t", "nopk", "two\nlines", "parts"}, false
	report := preflight(t, s.cfg)
	for _, sql := range []string{problemOf(t, report, "publication-missing").Fix, report.PrivilegeSQL(s.cfg)} {
		s.Exec(sql, `UPDATE nopk SET a = 1`, `DELETE FROM parts`)
		if got := s.value(publishedNames); got != "t" || !strings.Contains(sql, "\n-- public.nopk is left out: it has no usable replica identity") {
			t.Errorf("%s are published by:\n%s", got, sql)
		}
		s.Exec(`DROP PUBLICATION lanternist`)
	}
}

func TestPrivilegeSQLExtendsThePublication(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable, `CREATE TABLE nopk (a int); CREATE TABLE u (id int PRIMARY KEY);
		CREATE TABLE "v$lanternist$" (id int PRIMARY KEY); CREATE PUBLICATION lanternist FOR TABLE t`)
	s.cfg.Tables = []string{"t", "nopk", "u", "v$lanternist$"}
	script := preflight(t, s.cfg).PrivilegeSQL(s.cfg)
	s.Exec(`ALTER PUBLICATION lanternist ADD TABLE u`, script, script)
	if got := s.value(publishedNames); got != "t u v$lanternist$" {
		t.Errorf("%s are published by:\n%s", got, script)
	}
	if script = preflight(t, s.cfg).PrivilegeSQL(s.cfg); strings.Contains(script, "PUBLICATION") {
		t.Errorf("with a complete publication:\n%s", script)
	}
}

func TestSlotThatIsOlderThanItsPublication(t *testing.T) {
	t.Parallel()
	s := newSource(t, devstack.PostgresServer(t, servers.PostgresOptions{Version: "15"}).Database(), plainTable)
	createSlot := `SELECT pg_create_logical_replication_slot('` + s.cfg.Slot + `', 'pgoutput')`
	const publish = `CREATE PUBLICATION lanternist FOR TABLE t`
	slots := `SELECT string_agg(concat_ws(' ', slot_name, confirmed_flush_lsn, total_txns), ', ')
		FROM pg_replication_slots JOIN pg_stat_replication_slots USING (slot_name) WHERE database = current_database()`
	check := func(want ...string) *cdc.Report {
		t.Helper()
		before := s.value(slots)
		report := preflight(t, s.cfg)
		expectProblems(t, report, want...)
		if after := s.value(slots); after != before || noteOf(report, "slot-before-publication").What != "" {
			t.Errorf("slots %s, were %s; notes %v", after, before, report.Notes)
		}
		return report
	}

	s.Exec(createSlot, publish, `INSERT INTO t VALUES (1, 'a')`)
	check() // nothing was written in between

	s.Exec(`SELECT pg_drop_replication_slot('`+s.cfg.Slot+`')`, `DROP PUBLICATION lanternist`, createSlot, `INSERT INTO t VALUES (2, 'a')`)
	const problem = "slot-before-publication the server cannot read past them"
	check(problem)
	s.Exec(publish)
	fix := problemOf(t, check(problem), "slot-before-publication").Fix
	if err := s.runUntilItEnds(cdc.Start{}); err == nil || !strings.Contains(err.Error(), "cannot read past them") || !strings.Contains(err.Error(), fix) {
		t.Errorf("Run = %v", err)
	}

	s.eventuallySlot(func(slot *cdc.Slot) error {
		if slot.ActivePID != 0 {
			return cdc.ErrSlotBusy
		}
		return nil
	})
	s.Exec(fix)
	s.setup()
	check()
	st := s.follow(cdc.Start{})
	s.Exec(`INSERT INTO t VALUES (3, 'a')`)
	expect(t, st.transactions(1), "[I t {3,a}]")
}

func TestMissingTables(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), `CREATE TABLE comments (id int PRIMARY KEY); CREATE TABLE events (id int PRIMARY KEY);
		CREATE SCHEMA staff; CREATE TABLE staff.agents (id int PRIMARY KEY)`)
	for table, want := range map[string]string{
		"public.agents":     `(did you mean "staff.agents"?)`,
		"lanternist.events": "in this database\n-- run: lanternist migrations apply",
		"lanternist.*":      "lanternist migrations print --role " + s.value(`SELECT current_user::text`),
	} {
		s.cfg.Tables = []string{table}
		expectProblems(t, preflight(t, s.cfg), "table-missing "+want)
	}
}

func TestSmallTablesAreCounted(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), `CREATE TABLE empty (id int PRIMARY KEY);
		CREATE TABLE two (id int PRIMARY KEY); INSERT INTO two VALUES (1), (2);
		CREATE TABLE heir () INHERITS (two); INSERT INTO heir VALUES (3);
		CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF parts DEFAULT;
		INSERT INTO parts VALUES (1), (2), (3);
		CREATE TABLE large (id int PRIMARY KEY, v char(1000)) WITH (autovacuum_enabled = false);
		INSERT INTO large SELECT generate_series(1, 2100), ''`, `ANALYZE large`, `DELETE FROM large`)
	got, err := cdc.EstimateRows(t.Context(), s.cfg, s.catalog("empty", "two", "parts", "large"))
	if want := []int64{0, 2, 3, 2100}; err != nil || !slices.Equal(got, want) { // the large table has its estimate
		t.Errorf("EstimateRows = %v, %v; want %v", got, err, want)
	}
}
