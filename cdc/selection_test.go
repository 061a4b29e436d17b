package cdc_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// uncapturable are tables that have to stay out of a publication, with a part of the reason.
var uncapturable = []struct{ table, sql, why string }{
	{"tags", `CREATE TABLE tags (customer_id int, tag_id int)`, "public.tags has no primary key"},
	{"later", `CREATE TABLE later (id int PRIMARY KEY DEFERRABLE)`, "the primary key of public.later is deferrable"},
	{"silent", `CREATE TABLE silent (id int PRIMARY KEY); ALTER TABLE silent REPLICA IDENTITY NOTHING`, "public.silent has replica identity nothing"},
	{"parts", `CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE parts1 PARTITION OF parts FOR VALUES IN (1);
		ALTER TABLE parts1 REPLICA IDENTITY NOTHING`, "public.parts1 has replica identity nothing"},
}

func TestPatternLeavesOutWhatCannotBeCaptured(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	for _, u := range uncapturable {
		s.Exec(u.sql)
	}
	report := preflight(t, s.cfg)
	expectProblems(t, report, "tables-omitted")
	for _, u := range uncapturable {
		if !strings.Contains(report.Problems[0].What, u.why) {
			t.Errorf("%q is not in %q", u.why, report.Problems[0].What)
		}
	}
	if !report.OK() || len(report.Tables) != 1 {
		t.Errorf("report with %d tables: %v", len(report.Tables), report.Problems)
	}
	s.setup()
	plan := s.plan([]string{"public.*"}, nil)
	if got := s.tablesOf("lanternist"); !slices.Equal(got, []string{"t"}) || len(plan.SQL) != 0 {
		t.Errorf("published %v, plan %+v", got, plan)
	}
	tables, err := cdc.LoadCaptured(t.Context(), s.conn, cdc.Config{Publication: "lanternist", CreatePublication: true}, s.cfg.Tables)
	if err != nil || len(tables) != 1 {
		t.Errorf("%d tables, %v", len(tables), err)
	}
	for _, u := range uncapturable {
		// A table that is named, or used by a view, causes an error.
		cfg := s.cfg
		cfg.Tables = []string{"t", u.table}
		if err := preflight(t, cfg).Err(); err == nil || !strings.Contains(err.Error(), u.why) {
			t.Errorf("%s is named: %v", u.table, err)
		}
		report, err := cdc.Preflight(t.Context(), s.cfg, "public."+u.table)
		if err != nil || report.Err() == nil || !strings.Contains(report.Err().Error(), u.why) {
			t.Errorf("%s is used: %v, %v", u.table, report.Problems, err)
		}
		// Whatever was reported, it is not published.
		if _, err := cdc.Setup(t.Context(), cfg); err != nil {
			t.Error(err)
		}
		if got := s.tablesOf("lanternist"); slices.Contains(got, u.table) {
			t.Errorf("%s was published", u.table)
		}
		if err := cdc.ApplyPublication(t.Context(), cfg, s.plan([]string{u.table}, nil)); err == nil || !strings.Contains(err.Error(), u.why) {
			t.Errorf("%s was added: %v", u.table, err)
		}
	}
}

func TestPatternOfUncapturableTablesOnly(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), `CREATE TABLE tags (customer_id int, tag_id int)`)
	report := preflight(t, s.cfg)
	expectProblems(t, report, "tables-omitted no table can be captured")
	if _, err := cdc.Setup(t.Context(), s.cfg); report.OK() || err == nil {
		t.Errorf("report %v, Setup: %v", report.Problems, err)
	}
}

// A role that may read and publish only some tables captures those, also after others have been added to the schema.
func TestPatternLeavesOutWhatMayNotBeRead(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	role := s.Name() + "_r"
	s.Exec(`CREATE ROLE `+role+` LOGIN REPLICATION PASSWORD 'p'`, `GRANT SELECT ON t TO `+role, `CREATE PUBLICATION lanternist FOR TABLE t`,
		`CREATE TABLE unreadable (id int PRIMARY KEY)`, `CREATE TABLE unpublished (id int PRIMARY KEY)`, `GRANT SELECT ON unpublished TO `+role)
	t.Cleanup(func() { s.Exec(`DROP OWNED BY `+role+` CASCADE`, `DROP ROLE `+role) })
	s.cfg.URL = as(t, s.cfg.URL, role, "p")
	report := preflight(t, s.cfg)
	expectProblems(t, report, `tables-omitted GRANT SELECT ON TABLE "public"."unreadable"`)
	if !strings.Contains(report.Problems[0].Fix, `ALTER PUBLICATION "lanternist" ADD TABLE ONLY "public"."unpublished";`) {
		t.Errorf("fix: %s", report.Problems[0].Fix)
	}
	s.setup()
}

// A table that loses its replica identity after it was published leaves the publication, so that its application can
// write.
func TestKeepWritable(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable, `CREATE TABLE a (id int PRIMARY KEY, v int); INSERT INTO a VALUES (1, 1)`,
		`CREATE TABLE parts (id int PRIMARY KEY, v int) PARTITION BY LIST (id); CREATE TABLE parts1 PARTITION OF parts FOR VALUES IN (1)`)
	s.setup()
	if got, err := cdc.KeepWritable(t.Context(), s.conn, s.cfg); err != nil || len(got) != 0 {
		t.Fatalf("with nothing wrong: %v, %v", got, err)
	}
	s.Exec(`ALTER TABLE a DROP CONSTRAINT a_pkey`, `CREATE TABLE parts2 (id int PRIMARY KEY, v int)`, `ALTER TABLE parts2 REPLICA IDENTITY NOTHING`,
		`ALTER TABLE parts ATTACH PARTITION parts2 FOR VALUES IN (2)`, `INSERT INTO parts VALUES (2, 2)`)
	if _, err := s.conn.Exec(t.Context(), `UPDATE a SET v = 2`); err == nil {
		t.Fatal("the server does not refuse an update")
	}
	expectProblems(t, preflight(t, s.cfg), `tables-omitted public.a has no primary key`, `publication-writes ALTER PUBLICATION "lanternist" DROP TABLE ONLY "public"."a"`,
		`publication-writes public.parts2 has replica identity nothing`)
	theirs := s.cfg
	theirs.CreatePublication = false
	got, err := cdc.KeepWritable(t.Context(), s.conn, theirs)
	if err != nil || len(got) != 2 || got[0].Removed || got[0].Remove == "" {
		t.Errorf("a publication that is not ours: %+v, %v", got, err)
	}
	got, err = cdc.KeepWritable(t.Context(), s.conn, s.cfg)
	if err != nil || len(got) != 2 || got[0].Table != "public.a" || !got[0].Removed || got[1].Table != "public.parts" || !got[1].Removed {
		t.Errorf("got %+v, %v", got, err)
	}
	s.Exec(`UPDATE a SET v = 2`, `UPDATE parts SET v = 3`)
	if got := s.tablesOf("lanternist"); !slices.Equal(got, []string{"t"}) {
		t.Errorf("published %v", got)
	}
	// The same at a start.
	s.Exec(`ALTER TABLE a ADD PRIMARY KEY (id)`)
	s.setup()
	s.Exec(`ALTER TABLE a DROP CONSTRAINT a_pkey`)
	s.setup()
	s.Exec(`UPDATE a SET v = 3`)
}

func TestKeepWritableWithAPublicationOfAllTables(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable, `CREATE TABLE tags (customer_id int, tag_id int)`, `CREATE PUBLICATION lanternist FOR ALL TABLES WITH (publish_via_partition_root = true)`)
	got, err := cdc.KeepWritable(t.Context(), s.conn, s.cfg)
	if err != nil || len(got) != 1 || got[0].Removed || got[0].Remove != "" || !strings.Contains(got[0].Fix, "ALTER TABLE") {
		t.Errorf("got %+v, %v", got, err)
	}
	expectProblems(t, preflight(t, s.cfg), `tables-omitted public.tags`, `publication-writes refuses every UPDATE and DELETE of public.tags`)
}
