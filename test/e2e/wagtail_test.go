package e2e

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestWagtail upgrades Wagtail through the releases in testdata/wagtail/releases.txt, beside a daemon with the files of
// init. A page is written and read during the migrations, and an editor works after each upgrade. A view may need a
// command only if a column of one of its joins no longer exists.
func TestWagtail(t *testing.T) {
	testplan.Subject(t, "migrations/wagtail")
	t.Parallel()
	t.Run("default tables", func(t *testing.T) { upgradeWagtail(t) })
	t.Run("most migrated tables", func(t *testing.T) {
		const tables = "wagtailcore_page,wagtailcore_pagerevision,wagtailcore_pagelogentry,wagtailcore_workflowstate," +
			"wagtailcore_taskstate,wagtailcore_grouppagepermission"
		upgradeWagtail(t, "--tables", tables, "--views", tables)
	})
}

func upgradeWagtail(t *testing.T, initFlags ...string) {
	text, err := os.ReadFile("testdata/wagtail/releases.txt")
	check(t, err)
	releases := strings.Split(string(text), "\n\n")
	s := newWagtailSite(t)
	s.upgrade(s.install(releases[0]))
	s.initialize(initFlags)
	d := s.start()
	d.ready()
	for _, release := range releases[1:] {
		python := s.install(release)
		s.underTraffic(func() { s.upgrade(python) })
		s.removeLostJoins()
		for _, view := range s.views {
			s.compareRootColumns(view)
			s.want(t, 0, "", "verify", view, "--against", "source")
		}
		d.nothingParked()
	}
	d.stop()
}

// wagtailSite is a Wagtail site with an installation beside it.
type wagtailSite struct {
	*installation
	source *pgx.Conn
	tables map[string]uint32 // OIDs by the names in the files. Migrations rename some tables
}

func newWagtailSite(t *testing.T) *wagtailSite {
	db := devstack.Postgres(t)
	in := &installation{t: t, dir: t.TempDir(), database: db, slot: db.Name(), base: "http://" + harness.Address(t)}
	in.file = filepath.Join(in.dir, "lanternist.yaml")
	in.environment = append(os.Environ(), "DATABASE_URL="+db.URL(), "ELASTICSEARCH_URL=", "REDIS_URL=",
		"PYTHONPATH=testdata/wagtail", "DJANGO_SETTINGS_MODULE=settings", "PYTHONPYCACHEPREFIX="+t.TempDir())
	db.Exec("ALTER DATABASE " + db.Name() + " SET TimeZone = 'UTC'")
	return &wagtailSite{installation: in, source: db.Conn(t.Context())}
}

// install returns a Python that has the packages of a release.
func (s *wagtailSite) install(release string) string {
	packages := strings.Fields(release)
	s.t.Log(packages[0])
	return devstack.OldVirtualenv(s.t, "wagtail", packages...)
}

func (s *wagtailSite) upgrade(python string) {
	report := s.output(python, "-m", "django", "migrate", "--skip-checks")
	s.t.Logf("%d migrations", strings.Count(string(report), "Applying "))
	s.output(python, "testdata/wagtail/edit.py")
}

func (s *wagtailSite) initialize(flags []string) {
	report := s.runInit(flags...)
	if !slices.Contains(s.views, "wagtailcore_page") {
		s.t.Fatalf("init wrote no view of pages:\n%s", report)
	}
	s.t.Logf("views: %v", s.views)
	const oids = "SELECT jsonb_object_agg(schemaname || '.' || relname, relid::bigint) FROM pg_stat_user_tables"
	check(s.t, s.source.QueryRow(s.t.Context(), oids).Scan(&s.tables))
	_, err := s.source.Exec(s.t.Context(), `CREATE TEMPORARY TABLE first_columns AS
		SELECT attrelid, attnum, attname, typcategory FROM pg_attribute JOIN pg_type t ON t.oid = atttypid`)
	check(s.t, err)
}

// underTraffic changes the title of the root page during work, and reads each title with its token.
func (s *wagtailSite) underTraffic(work func()) {
	conn := s.database.Conn(s.t.Context())
	ctx, cancel := context.WithCancel(s.t.Context())
	var traffic sync.WaitGroup
	defer traffic.Wait()
	defer cancel()
	traffic.Go(func() {
		statuses := map[int]int{}
		for pace := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-pace {
			status, err := s.writeAndRead(conn)
			if err != nil {
				s.t.Error(err)
				return
			}
			statuses[status]++
		}
		s.t.Logf("reads of own writes, by status: %v", statuses)
	})
	work()
}

func (s *wagtailSite) writeAndRead(conn *pgx.Conn) (status int, err error) {
	const update = "UPDATE wagtailcore_page SET title = 'xid:' || pg_current_xact_id() WHERE id = 1 RETURNING title"
	var token string
	if err := conn.QueryRow(s.t.Context(), update).Scan(&token); err != nil {
		return 0, err
	}
	a, err := s.ask(http.MethodGet, "/v1/views/wagtailcore_page/1", url.Values{"after": {token}, "wait": {"500ms"}})
	if err != nil || a.status == http.StatusServiceUnavailable || a.status == http.StatusGatewayTimeout {
		return a.status, err
	}
	var page struct{ Title string }
	if json.Unmarshal(a.body, &page) != nil || page.Title != token {
		return 0, fmt.Errorf("want the title %s; got %d %s", token, a.status, a.body)
	}
	return a.status, nil
}

// removeLostJoins removes the joins from the files whose columns no longer exist. Their views must be paused, and all
// others must have caught up before the apply.
func (s *wagtailSite) removeLostJoins() {
	edited := map[string][]byte{}
	for _, view := range s.views {
		text, err := os.ReadFile(filepath.Join(s.dir, "views", view+".yaml"))
		check(s.t, err)
		var definition map[string]any
		check(s.t, yaml.Unmarshal(text, &definition))
		lost := s.pruneJoins("public."+view, definition)
		if len(lost) == 0 {
			s.compareRootColumns(view)
			continue
		}
		s.t.Logf("%s has lost the joins %v", view, lost)
		s.awaitState(view, "paused", "")
		edited[view], err = yaml.Marshal(definition)
		check(s.t, err)
	}
	for view, text := range edited {
		s.put(view, string(text))
	}
	if len(edited) > 0 {
		s.want(s.t, 0, "", "apply", "--wait")
	}
}

// pruneJoins deletes the lost joins below a view or join of a table, with their counts, and returns their names.
func (s *wagtailSite) pruneJoins(table string, parent map[string]any) (lost []string) {
	fields, _ := parent["fields"].(map[string]any)
	for name, field := range fields {
		join, _ := field.(map[string]any)
		pairs, _ := join["on"].(map[string]any)
		joined := fmt.Sprint(cmp.Or(join["one"], join["many"]))
		lost = append(lost, s.pruneJoins(joined, join)...)
		for theirs, ours := range pairs {
			if !s.hasColumn(joined, theirs) || !s.hasColumn(table, fmt.Sprint(ours)) {
				delete(fields, name)
				delete(fields, name+"_count")
				lost = append(lost, name)
			}
		}
	}
	return lost
}

// hasColumn reports whether a column in the files still exists, under any name, with the same category of type.
func (s *wagtailSite) hasColumn(table, column string) (exists bool) {
	const query = `SELECT EXISTS (SELECT FROM first_columns f JOIN pg_attribute a USING (attrelid, attnum)
		JOIN pg_type t ON t.oid = a.atttypid WHERE attrelid = $1 AND f.attname = $2 AND t.typcategory = f.typcategory)`
	check(s.t, s.source.QueryRow(s.t.Context(), query, s.tables[table], column).Scan(&exists))
	return exists
}

// compareRootColumns compares the ids of a view with SQL, and the fields that have the name of a root column.
func (s *wagtailSite) compareRootColumns(view string) {
	got, err := decodeDocuments(s.readAfter("/v1/views/"+view+"/search", s.position(), url.Values{"size": {"1000"}}))
	check(s.t, err)
	var table string
	check(s.t, s.source.QueryRow(s.t.Context(), "SELECT $1::oid::regclass::text", s.tables["public."+view]).Scan(&table))
	rows, err := s.source.Query(s.t.Context(), "SELECT id::text, to_jsonb(r) FROM "+table+" r")
	check(s.t, err)
	want, err := pgx.CollectRows(rows, pgx.RowToStructByPos[decodedDocument])
	check(s.t, err)
	if len(got) != len(want) {
		s.t.Errorf("%s has %d documents for %d rows", view, len(got), len(want))
	}
	for _, row := range want {
		for column, value := range row.Document {
			if field, shown := got[row.ID][column]; (shown || column == "id") && !reflect.DeepEqual(field, value) {
				s.t.Errorf("%s/%s: %s is %v, want %v", view, row.ID, column, field, value)
			}
		}
	}
}
