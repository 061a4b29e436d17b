package cdc_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// excludingPassword returns a source that has seen the excluded column users.password.
func excludingPassword(t *testing.T, schema ...string) *source {
	t.Helper()
	s := newSource(t, devstack.Postgres(t), schema...)
	s.cfg.ExcludeColumns, s.cfg.Columns = []string{"public.users.password"}, &cdc.ColumnMemory{}
	s.captured()
	return s
}

// expectColumns compares the captured tables and columns, and then restarts.
func (s *source) expectColumns(want string) {
	s.t.Helper()
	var got []string
	for _, table := range s.captured() {
		var names []string
		for _, c := range table.Columns {
			names = append(names, c.Name)
		}
		got = append(got, table.Name+"("+strings.Join(names, ",")+")")
	}
	if strings.Join(got, " ") != want {
		s.t.Errorf("captured %v, want %s", got, want)
	}
	s.restart()
}

func (s *source) checkExclusions() *cdc.Report {
	s.t.Helper()
	report, err := cdc.CheckExclusions(s.t.Context(), s.cfg)
	if err != nil {
		s.t.Fatal(err)
	}
	return report
}

func TestRenamedColumnIsExcludedInATableThatTakesTheName(t *testing.T) {
	replace := func(table string) string {
		return `CREATE TABLE tmp (LIKE ` + table + ` INCLUDING ALL); DROP TABLE ` + table + `; ALTER TABLE tmp RENAME TO ` + table
	}
	s := excludingPassword(t, users)
	s.cfg.NamedTables = []string{"users", "people"}
	s.Exec(`ALTER TABLE users RENAME password TO hash`)
	s.expectColumns("users(id,nick,bio)")
	s.Exec(replace("users"))
	expectProblems(t, s.checkExclusions(), "exclude-renamed is now public.users.hash")
	s.expectColumns("users(id,nick,bio)")
	s.Exec(`ALTER TABLE users RENAME TO people`)
	s.expectColumns("people(id,nick,bio)")
	s.Exec(replace("people"))
	s.expectColumns("people(id,nick,bio)")
}

func TestColumnOfACopyIsExcluded(t *testing.T) {
	s := excludingPassword(t, users)
	s.Exec(`CREATE TABLE backup AS SELECT *, 1 AS extra FROM users; ALTER TABLE backup ADD PRIMARY KEY (id)`,
		`CREATE TABLE fewer (id int PRIMARY KEY, password text)`, `CREATE TABLE typed (id bigint PRIMARY KEY, nick text, password text, bio text)`)
	if notes := s.checkExclusions().Notes; len(notes) != 1 || !strings.Contains(notes[0].What, "public.backup.password is excluded like public.users.password") {
		t.Errorf("notes: %v", notes)
	}
	var log strings.Builder
	s.cfg.Columns.LogTo(slog.New(slog.NewTextHandler(&log, nil)))
	if unsent := s.captured()[0].Unsent; len(unsent) != 1 || unsent[0].CopyOf != "public.users.password" {
		t.Errorf("unsent: %v", unsent)
	}
	const others = " fewer(id,password) typed(id,nick,password,bio)"
	s.expectColumns("backup(id,nick,bio,extra)" + others + " users(id,nick,bio)")
	if strings.Count(log.String(), "public.backup.password") != 1 {
		t.Errorf("the copy is not logged once: %s", log.String())
	}

	s.Exec(`DROP TABLE users`, `ALTER TABLE backup RENAME password TO old`)
	s.expectColumns("backup(id,nick,bio,extra)" + others)
	expectProblems(t, s.checkExclusions(), "exclude-dropped by its copies: public.backup.old")

	// Only a name that a person has written releases the column.
	s.cfg.Tables, s.cfg.NamedTables = []string{"backup"}, []string{"public.*"}
	s.expectColumns("backup(id,nick,bio,extra)")
	s.cfg.NamedTables = []string{"public.*", "backup"}
	s.expectColumns("backup(id,nick,old,bio,extra)")
}

func TestCorrectedEntryKeepsItsCopies(t *testing.T) {
	s := excludingPassword(t, users)
	s.cfg.NamedTables = []string{"public.*", "users"}
	s.Exec(`CREATE TABLE a (LIKE users INCLUDING ALL); CREATE TABLE later (LIKE users INCLUDING ALL); ALTER TABLE users RENAME password TO hash`)
	s.cfg.Tables = []string{"a", "users"}
	s.expectColumns("a(id,nick,bio) users(id,nick,bio)")
	s.cfg.ExcludeColumns = []string{"public.users.hash"}
	s.expectColumns("a(id,nick,bio) users(id,nick,bio)")

	// No check falls between this migration and the correction.
	s.Exec(`CREATE TABLE b (LIKE users INCLUDING ALL); ALTER TABLE users RENAME hash TO digest`)
	s.cfg.Tables, s.cfg.ExcludeColumns = []string{"public.*"}, []string{"public.users.digest"}
	for range 2 {
		s.expectColumns("a(id,nick,bio) b(id,nick,bio) later(id,nick,bio) users(id,nick,bio)")
	}
	s.cfg.ExcludeColumns = nil
	s.expectColumns("a(id,nick,password,bio) b(id,nick,hash,bio) later(id,nick,password,bio) users(id,nick,digest,bio)")
}

func TestPartitionThatWasNeverSeenAttachedIsACopy(t *testing.T) {
	s := excludingPassword(t, users+` PARTITION BY RANGE (id)`, `CREATE PUBLICATION lanternist FOR ALL TABLES WITH (publish_via_partition_root = true)`)
	s.setup()
	s.Exec(`CREATE TABLE low PARTITION OF users DEFAULT`, `INSERT INTO users VALUES (1, 'a', 'SECRET', 'b')`,
		`ALTER TABLE users DETACH PARTITION low`, `UPDATE low SET bio = 'c'`)
	if got, want := s.drain(&versionedRegistrar{}), "[I users {1,a,b}] [U low {1,a,c}]"; got != want {
		t.Errorf("streamed %s, want %s", got, want)
	}
	s.expectColumns("low(id,nick,bio) users(id,nick,bio)")
}

func TestCopyWhoseKeyIsExcludedIsLeftOut(t *testing.T) {
	s := excludingPassword(t, users, `CREATE TABLE backup (LIKE users, PRIMARY KEY (password))`)
	s.expectColumns("users(id,nick,bio)")
	report, err := cdc.Preflight(t.Context(), s.cfg)
	if err != nil {
		t.Fatal(err)
	}
	if expectProblems(t, report, "tables-omitted part of the table's key"); !report.OK() {
		t.Error("the copy blocks the start")
	}
}

func TestCopyOfAChangedTable(t *testing.T) {
	const (
		alter     = "ALTER TABLE users "
		backup    = "; CREATE TABLE backup (LIKE users INCLUDING ALL); "
		unchanged = "id,nick,bio"
	)
	s := excludingPassword(t, users)
	// The daemon checks the catalog at each |, and does not capture the copy until the end.
	for _, test := range []struct{ migrations, want string }{
		{backup + alter + "ADD age int", unchanged},
		{backup + "|" + alter + "RENAME nick TO name |" + alter + "ADD age int |", unchanged},
		{backup + alter + "RENAME password TO hash", unchanged},
		{backup + alter + "DROP password |", unchanged},
		{backup + alter + "ADD age int;" + alter + "RENAME TO people", unchanged},
		{backup + "| DROP TABLE users |", unchanged},
		{alter + "RENAME nick TO name" + backup + "DROP TABLE users", "id,name,bio"},
		{alter + "DROP nick" + backup + alter + "ADD age int |", "id,bio"},
		{alter + "ALTER id TYPE bigint" + backup + alter + "ALTER id TYPE int", unchanged},
		{alter + "RENAME password TO third" + backup + alter + "RENAME third TO hash", unchanged},
		{alter + "RENAME password TO third" + backup + alter + "DROP third", unchanged},
		{alter + "RENAME password TO third" + backup + "DROP TABLE users", unchanged},
		{alter + "DROP password |" + alter + "ADD password text" + backup + alter + "ADD age int", unchanged},
	} {
		t.Log(test.migrations)
		s.Exec(`DROP TABLE IF EXISTS users, people, backup, older, wifi;`+users,
			`CREATE TABLE older (id int PRIMARY KEY, password text, bio text)`)
		s.cfg.Tables, s.cfg.Columns = []string{"older"}, &cdc.ColumnMemory{}
		s.cfg.NamedTables = []string{"public.*"}
		for step := range strings.SplitSeq(`CREATE TABLE wifi (id int PRIMARY KEY, ssid text, password text);`+test.migrations, "|") {
			s.expectColumns("older(id,password,bio)")
			s.Exec(step)
		}
		s.cfg.Tables = []string{"backup", "older", "wifi"}
		if notes := s.checkExclusions().Notes; len(notes) != 1 || !strings.Contains(notes[0].What, "public.backup.") {
			t.Errorf("notes: %v", notes)
		}
		s.expectColumns("backup(" + test.want + ") older(id,password,bio) wifi(id,ssid,password)")
	}
}
