package clienttest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestFixtures runs the tests of docs/guides/testing.md and some more, with the installed packages and two workers.
func TestFixtures(t *testing.T) {
	testplan.Subject(t, "tools/clients")
	db := devstack.PostgresServer(t, servers.PostgresOptions{}).Database()
	db.Exec("CREATE TABLE brands (id int PRIMARY KEY, name text); INSERT INTO brands VALUES (1, 'Brightly')")
	t.Setenv("PATH", filepath.Dir(harness.Binary(t))+string(os.PathListSeparator)+os.Getenv("PATH"))
	env := []string{"DATABASE_URL=" + db.URL(), "SHOP_DATABASE=" + db.URL()}
	conn := db.Conn(t.Context())
	nothingLeft := func() error {
		var left []string
		err := conn.QueryRow(t.Context(), `SELECT ARRAY(SELECT slot_name::text FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication
			UNION ALL SELECT nspname FROM pg_namespace WHERE nspname LIKE 'lanternist%'
			UNION ALL SELECT datname FROM pg_database WHERE datname LIKE '%\_gw_')`).Scan(&left)
		if len(left) > 0 {
			return fmt.Errorf("left in Postgres: %q", left)
		}
		return err
	}
	check := func(t *testing.T, app, tests, passed, killed string) {
		out := run(t, app, env, "sh", "-c", tests)
		t.Log(out)
		if err := nothingLeft(); err != nil || !strings.Contains(out, passed) {
			t.Errorf("want %q, and nothing left: %v", passed, err)
		}
		run(t, app, env, "sh", "-c", killed+"; test $? = 137")
		devstack.Eventually(t, readyWithin, nothingLeft)
	}

	t.Run("Django", func(t *testing.T) {
		app := guideProject(t, "testdata/django", "conftest.py", "test_brands.py")
		tools, source := copyPython(t)
		python := installWheel(t, tools, source, "django==6.1.4", "psycopg[binary]==3.3.11", "pytest-django==4.14.0", "pytest-xdist==3.9.0")
		t.Setenv("PYTHON", python)
		if strings.Contains(run(t, t.TempDir(), nil, python, "-m", "pytest", "--fixtures"), "lanternist_daemon") {
			t.Error("the package adds fixtures to a project that has not asked for them")
		}
		check(t, app, `"$PYTHON" -m pytest --ds=settings -n 2 --dist=each -W error --durations=2`, "16 passed",
			`"$PYTHON" -m pytest --noconftest -p lanternist.testing.pytest killed.py`)
	})
	t.Run("Vitest", func(t *testing.T) {
		app := guideProject(t, "testdata/vitest", "lanternist.ts", "brands.test.ts")
		writeFile(t, filepath.Join(app, "again.test.ts"), readFile(t, filepath.Join(app, "brands.test.ts")))
		npm(t, app, "install", "--ignore-scripts", packTypeScript(t, copyTypeScript(t)))
		check(t, app, "node_modules/.bin/vitest run --maxWorkers=2 --testTimeout=60000 --hookTimeout=60000", "3 passed", "node killed.js")
	})
}

// guideProject returns a copy of a folder, with the configuration, the view and further files of the guide.
func guideProject(t *testing.T, folder string, files ...string) string {
	t.Helper()
	app := t.TempDir()
	copyFolder(t, folder, app)
	if err := os.Mkdir(filepath.Join(app, "views"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range append(files, "lanternist.yaml", "views/brand.yaml") {
		writeFile(t, filepath.Join(app, name), fileOfPage(t, "docs/guides/testing.md", name))
	}
	return app
}

// fileOfPage returns the block of a page that has a title.
func fileOfPage(t *testing.T, page, title string) string {
	t.Helper()
	_, rest, _ := strings.Cut(readFile(t, filepath.Join(repository, page)), ` title="`+title+"\"\n")
	text, _, found := strings.Cut(rest, "```")
	if !found {
		t.Fatalf("%s lacks the block %s", page, title)
	}
	return text
}
