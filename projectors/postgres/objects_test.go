package postgres

import (
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// plainView returns a built view, the daemon's role and a second role. The daemon's role is a member of the second
// role and is not a superuser.
func plainView(t *testing.T, options ...devstack.DatabaseOption) (v *changingView, daemon, other string) {
	db := devstack.Postgres(t, options...)
	daemon, other = db.Name()+"_daemon", db.Name()+"_other"
	db.Exec("CREATE ROLE "+other, "CREATE ROLE "+daemon+" LOGIN PASSWORD 'test' IN ROLE "+other, SchemaSQL("lanternist_views", daemon))
	t.Cleanup(func() { db.Exec("DROP OWNED BY "+daemon+", "+other+" CASCADE", "DROP ROLE "+daemon+", "+other) })
	u, err := url.Parse(db.URL())
	if err != nil {
		t.Fatal(err)
	}
	u.User = url.UserPassword(daemon, "test")
	v = &changingView{t: t, db: db, client: testClient(t, func(cfg *Config) { cfg.URL = u.String() })}
	v.define("{qty: }", "qty integer")
	v.build(`{"qty":1}`)
	return v, daemon, other
}

// Each harmful change is named, and the statement in the warning corrects it.
func TestHarmfulChangesAreNamed(t *testing.T) {
	v, daemon, other := plainView(t)
	for change, want := range map[string]string{
		"ALTER TABLE lanternist_views._t_1_words OWNER TO CURRENT_USER":                         "_t_1_words belongs to role",
		"ALTER VIEW lanternist_views.t OWNER TO CURRENT_USER":                                   "lanternist_views.t belongs to role",
		"REVOKE UPDATE ON lanternist_views._t_1 FROM " + daemon:                                 "lacks rights on lanternist_views._t_1",
		"REVOKE ALL ON lanternist_views._writers FROM " + daemon:                                "lacks rights on lanternist_views._writers",
		"REVOKE ALL ON SCHEMA lanternist_views FROM " + daemon:                                  "lacks rights on schema",
		"ALTER TABLE lanternist_views._t_1 ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY": "row-level security",
		"ALTER TABLE lanternist_views._t_1 SET UNLOGGED":                                        "is unlogged",
		"ALTER VIEW lanternist_views.t OWNER TO " + other:                                       "its owner may not read",
	} {
		v.db.Exec(change)
		_ = v.store.Maintain(t.Context(), func(sink.Info) error { return nil }) // it fails without some rights
		v.wantWarning(want)
		for _, warning := range *v.store.harm.Load() {
			_, statement, _ := strings.Cut(warning, "; run: ")
			v.db.Exec(statement)
		}
		v.maintain()
		v.wantWarning()
		v.wantRow("qty bigint 1")
		v.db.Exec("ALTER VIEW lanternist_views.t OWNER TO " + daemon)
	}
}

func TestHarmlessChanges(t *testing.T) {
	v, _, other := plainView(t)
	v.db.Exec(`COMMENT ON TABLE lanternist_views._t_1 IS 'theirs'; COMMENT ON SCHEMA lanternist_views IS 'theirs';
		ALTER TABLE lanternist_views._t_1 DISABLE TRIGGER ALL, ENABLE ROW LEVEL SECURITY; ALTER TABLE lanternist_views._writers DISABLE TRIGGER ALL;
		ALTER DATABASE `+v.db.Name()+` SET session_replication_role = replica`, `VACUUM FULL lanternist_views._t_1`)
	v.client.pool.conns.Reset()
	v.maintain()
	v.wantWarning()
	v.build(`{"qty":2}`)
	v.wantRow("qty bigint 2")

	// The owner of the SQL view keeps its right to read.
	v.db.Exec("ALTER VIEW lanternist_views.t OWNER TO "+other, "GRANT SELECT ON lanternist_views._t_2 TO "+other)
	v.build(`{"qty":3}`)
	v.wantRow("qty bigint 3")

	// A tool applies a definition that it has dumped earlier.
	dumped := ask(t, v.client.pool, "SELECT pg_get_viewdef('lanternist_views.t')")
	v.build(`{"qty":4}`)
	v.maintain()
	v.db.Exec("CREATE OR REPLACE VIEW lanternist_views.t AS " + dumped)
	v.maintain()
	v.wantRow("qty bigint 4")
	v.wantWarning()
}

func TestRowSecurityOfTheSource(t *testing.T) { testRowSecurity(t) }

func TestRowSecurityInOtherVersions(t *testing.T) {
	testplan.Subject(t, "views/documents")
	for _, version := range []string{"14", "18"} {
		t.Run(version, func(t *testing.T) { testRowSecurity(t, devstack.Version(version)) })
	}
}

// A role that may read everything gets documents only with a grant, once the source table has row-level security.
func testRowSecurity(t *testing.T, options ...devstack.DatabaseOption) {
	v, _, other := plainView(t, options...)
	reader := v.db.Name() + "_reader"
	source := v.store.definition.Schemas()[0].QualifiedName()
	v.db.Exec("CREATE ROLE "+reader+" IN ROLE pg_read_all_data", "CREATE TABLE IF NOT EXISTS "+source+" ()", "GRANT USAGE ON SCHEMA lanternist_views TO "+other)
	t.Cleanup(func() { v.db.Exec("DROP OWNED BY "+reader, "DROP ROLE "+reader) })
	conn := connected(t, v.db)
	want := func(role, relation, rows string) {
		t.Helper()
		ask(t, conn, "SELECT set_config('role', '"+role+"', false)")
		if got := ask(t, conn, "SELECT count(*)::text FROM lanternist_views."+relation); got != rows {
			t.Errorf("%s reads %s rows of %s, want %s", role, got, relation, rows)
		}
	}
	want(reader, "t", "1")

	v.db.Exec("ALTER TABLE "+source+" ENABLE ROW LEVEL SECURITY", "GRANT SELECT ON lanternist_views.t TO "+other)
	for _, change := range []func(){v.maintain, func() { v.build(`{"qty":1}`) }} {
		change()
		table := tableName("t", v.number)
		want(reader, "t", "0")
		want(reader, table, "0")
		want(reader, sideTable(table, dictionarySuffix), "0")
		want(other, "t", "1")
		v.wantRow("qty bigint 1")
		v.wantWarning()
	}
	v.db.Exec("GRANT " + other + " TO " + reader)
	want(reader, "t", "1")
}
