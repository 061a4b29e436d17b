package check

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// runWith checks a configuration that has the given text, and the given files next to it.
func runWith(t *testing.T, text string, files map[string]string) *Report {
	t.Helper()
	dir := t.TempDir()
	files["lanternist.yaml"] = text + "\nhttp: {listen: '127.0.0.1:0'}\n"
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return Run(t.Context(), filepath.Join(dir, "lanternist.yaml"), true)
}

func TestSQLPreparesTheSchemasOfViewsAndState(t *testing.T) {
	db := devstack.Postgres(t)
	role := db.Name() + "_reader"
	db.Exec(`CREATE TABLE t (id int PRIMARY KEY)`, `CREATE ROLE `+role+` LOGIN PASSWORD 'p'`)
	t.Cleanup(func() { db.Exec(`DROP OWNED BY `+role, `DROP ROLE `+role) })
	source, err := url.Parse(db.URL())
	if err != nil {
		t.Fatal(err)
	}
	source.User = url.UserPassword(role, "p")
	t.Setenv("SOURCE_URL", source.String())
	run := func(views string) *Report {
		t.Setenv("VIEWS_URL", views)
		return runWith(t, fmt.Sprintf("source: {url: '${SOURCE_URL}', slot: %s, tables: [public.t]}\npostgres: {url: '${VIEWS_URL}'}\njournal: {url: '${VIEWS_URL}'}\nviews: [t.yaml]", db.Name()),
			map[string]string{"t.yaml": "view: t\nfrom: public.t\nfields: {id: }\npostgres: {}\n"})
	}
	if r := run(devstack.Postgres(t).URL()); strings.Contains(r.SQL, "lanternist_views") || strings.Contains(r.SQL, "lanternist_state") {
		t.Errorf("with views and state in another database:\n%s", r.SQL)
	}
	r := run(source.String())
	alias := *source
	alias.Host = "localhost:" + source.Port()
	if other := run(alias.String()); other.SQL != r.SQL {
		t.Errorf("with another address of the database:\n%s\nwant:\n%s", other.SQL, r.SQL)
	}
	db.Exec(r.SQL, r.SQL)
	after := run(source.String())
	if len(after.Problems) == 1 && strings.Contains(after.Problems[0].What, "fsync off") { // as on the tests' own server
		after.Problems = nil
	}
	if len(r.Problems) == 0 || len(after.Problems) > 0 {
		t.Errorf("problems %v, and %v after:\n%s", r.Problems, after.Problems, r.SQL)
	}
}

func TestEventStoreThatIsListedButNotInstalled(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE t (id int PRIMARY KEY)`)
	t.Setenv("SOURCE_URL", db.URL())
	r := runWith(t, "source: {url: '${SOURCE_URL}', slot: "+db.Name()+", tables: [public.t, lanternist.events]}\n"+
		"events: {store: {url: '${SOURCE_URL}'}, folds: [f.yaml], consumers: {}}",
		map[string]string{"f.yaml": "fold: orders\ncategory: order\ncolumns: {n: integer}\non: {order.placed: {n: data.n}}\n"})
	var places []string
	for _, p := range r.Problems {
		places = append(places, p.Where)
		if text := p.What + p.Fix; !strings.Contains(text, "run: lanternist migrations apply") || strings.Contains(text, "source.tables") {
			t.Errorf("problem %+v", p)
		}
	}
	if got := strings.Join(places, ", "); got != "source, event store, folds" {
		t.Errorf("problems of %s", got)
	}
}
