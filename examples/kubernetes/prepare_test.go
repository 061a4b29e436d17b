package kubernetes

import (
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func namesOf(resources []resource) string {
	var names []string
	for _, r := range resources {
		names = append(names, strings.TrimPrefix(r.Metadata.Name, "lanternist-"))
	}
	return strings.Join(names, " ")
}

func TestWhichJobsRun(t *testing.T) {
	c := newChart(t)
	for _, test := range []struct{ event, values, want string }{
		{"post-upgrade", "apply.enabled=true", "apply"},
		{"post-upgrade", "apply.enabled=false", ""},
		{"post-upgrade", "apply.prepare=true", "prepare apply"},
		{"post-upgrade", "apply.prepare=true,apply.enabled=false", "prepare"},
		{"post-upgrade", "apply.prepare=true,maintenance={remove}", "maintenance"},
		{"post-rollback", "apply.prepare=true", "apply"},
	} {
		if got := namesOf(c.hooks(test.event, "--set="+test.values)); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

// A restart before the Jobs would apply files that fit, and still need a backfill.
func TestPreparingDaemonRestartsOnlyIfItMust(t *testing.T) {
	c := newChart(t, shapes["single"], "--set=apply.prepare=true")
	before := c.render()["StatefulSet"]
	for _, change := range []struct {
		old, replacement string
		restarts         bool
	}{
		{"public.customers]", "public.accounts]\n  exclude_columns: [public.accounts.pin]", false},
		{"views:", queue + "views:", false},
		{"events: {", "events: {rules: [rules.yaml], ", false},
		{"views:", "access: {max_staleness: 2m}\nviews:", true},
		{"2m", "5m", false},
		{"  tables:", "  slot: other\n  tables:", true},
	} {
		c.edit(configFile, change.old, change.replacement)
		after := c.render()["StatefulSet"]
		if reflect.DeepEqual(before, after) == change.restarts {
			t.Errorf("%q: want a restart: %t", change.replacement, change.restarts)
		}
		before = after
	}
	for file, restarts := range map[string]bool{`rules\.yaml`: false, `order\.json`: false, `ca\.pem`: true} {
		if after := c.render("--set=files." + file + "=text")["StatefulSet"]; reflect.DeepEqual(before, after) == restarts {
			t.Errorf("%s: want a restart: %t", file, restarts)
		}
	}
}

// A first start needs all tables, and with --wait, Helm runs no later hook before the pods are ready.
func TestInstallationMigratesFirst(t *testing.T) {
	if got := namesOf(newParentChart(t, shapes["single"]).hooks("pre-install")); got != "migrate" {
		t.Errorf("the hooks are %q", got)
	}
}

// newParentChart returns the chart of docs/guides/deployments.md, which contains this one.
func newParentChart(t *testing.T, shape string) *chart {
	t.Helper()
	c := newChart(t)
	parent := filepath.Join(c.dir, "shop")
	must(t, os.CopyFS(filepath.Join(parent, "charts", "lanternist"), os.DirFS(c.path)))
	must(t, os.Mkdir(filepath.Join(parent, "templates"), 0o755))
	files := filesOf(t, "guides/deployments.md")
	files["shop/Chart.yaml"] = "{apiVersion: v2, name: shop, version: 1.0.0}"
	for _, name := range []string{"shop/Chart.yaml", "shop/values.yaml", "shop/templates/migrate.yaml"} {
		must(t, os.WriteFile(filepath.Join(c.dir, name), []byte(files[name]), 0o644))
	}
	c.path, c.flags = parent, []string{
		"--set-file=lanternist.config=" + configFile, "--set-file=lanternist.views.orders=" + viewFile, "--set=lanternist.image.tag=test",
		strings.NewReplacer("cluster", "lanternist.cluster", "replicas", "lanternist.replicas").Replace(shape),
	}
	return c
}

// TestHooksAroundMigrations runs the hooks of docs/guides/deployments.md. SQL stands for the Job of the migrations.
func TestHooksAroundMigrations(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	for shape, flag := range shapes {
		t.Run(shape, func(t *testing.T) {
			db := devstack.PostgresServer(t, servers.PostgresOptions{}).Database()
			loadSample(t, db)
			c := newParentChart(t, flag)
			before := c.render()
			pods := newPods(t, before, map[string]string{"DATABASE_URL": db.URL(), "LANTERNIST_TOKEN": "token-of-the-test"})
			for _, p := range slices.Backward(pods) { // in a cluster, the Jobs ask a follower
				defer p.start()()
				p.expect(order, http.StatusOK, "Harbor Inn")
			}

			c.edit(configFile, "public.customers", "public.accounts")
			c.edit(configFile, "views:", queue+"views:")
			c.edit(viewFile, "public.customers", "public.accounts")
			all, hooks := c.render(), c.hooks("post-upgrade")
			if got := namesOf(hooks); got != "prepare migrate apply" {
				t.Fatalf("the hooks are %q", got)
			}
			if !reflect.DeepEqual(before["StatefulSet"], all["StatefulSet"]) {
				t.Fatal("the upgrade restarts the pods")
			}
			all["Job"] = hooks[0]
			upgrade(t, all, pods...)

			p := pods[0]
			db.Exec("CREATE TABLE accounts (id integer PRIMARY KEY, name text)")
			p.expect("/v1/status", http.StatusOK, `{"view":"orders","state":"prepared"}`)
			db.Exec("INSERT INTO accounts SELECT id, upper(name) FROM customers")
			db.Exec("DROP TABLE customers CASCADE")
			must(t, p.get(order, p.secret["LANTERNIST_TOKEN"], http.StatusOK, "Harbor Inn"))

			all["Job"] = hooks[2]
			job := p.job(all)
			job.run(0, "Done", job.Args...)
			must(t, p.get(order, p.secret["LANTERNIST_TOKEN"], http.StatusOK, "HARBOR INN"))
			p.expect("/v1/status", http.StatusOK, "queue.work")
		})
	}
}
