package clienttest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestDjango runs the project of docs/reading/django.md with the oldest and the newest Django: by its test runner, under
// gunicorn and under uvicorn.
func TestDjango(t *testing.T) {
	testplan.Subject(t, "tools/clients")
	const guide = "docs/reading/django.md"
	t.Setenv("PATH", filepath.Dir(harness.Binary(t))+string(os.PathListSeparator)+os.Getenv("PATH"))
	for _, version := range []string{"5.2.20", "6.1.4"} {
		t.Run(version, func(t *testing.T) {
			app := t.TempDir()
			copyFolder(t, "testdata/djangoshop", app)
			for _, name := range []string{
				"lanternist.yaml", "views/products.yaml", "shop/models.py", "shop/views.py", "shop/tests.py", "shop/templates/shop/product_list.html",
			} {
				if err := os.MkdirAll(filepath.Dir(filepath.Join(app, name)), 0o700); err != nil {
					t.Fatal(err)
				}
				writeFile(t, filepath.Join(app, name), fileOfPage(t, guide, name))
			}
			settings := filepath.Join(app, "settings.py")
			writeFile(t, settings, readFile(t, settings)+fileOfPage(t, guide, "settings.py")+"LANTERNIST['WAIT'] = 10\n")

			tools, source := copyPython(t)
			python := installWheel(t, tools, source, "django=="+version, "pyjwt", "psycopg[binary]==3.3.11", "gunicorn==27.0.1", "uvicorn==0.59.1")
			env := []string{
				"DATABASE_URL=" + devstack.Postgres(t).URL(), "DJANGO_SETTINGS_MODULE=settings",
				"API_TOKEN=" + strings.Repeat("a1", 32), "JWT_SECRET=" + strings.Repeat("b2", 32),
			}
			run(t, app, env, python, "-m", "django", "makemigrations")
			if out := run(t, app, env, "sh", "-c", `"$0" -m django test shop 2>&1`, python); !strings.Contains(out, "Ran 12 tests") {
				t.Errorf("want 12 tests:\n%s", out)
			}
			run(t, app, env, python, "-m", "django", "migrate")
			run(t, app, env, "lanternist", "dev", "--", python, "-m", "unittest", "test_servers")
		})
	}
}
