package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

func TestValuesAreUsed(t *testing.T) {
	c, digest := newChart(t, allValues...), "sha256:"+strings.Repeat("a", 64)
	c.edit(configFile, "views:", "http: {tls_cert: a.crt, tls_key: a.key}\nviews:")
	manifest := c.template("--set=image.digest=" + digest)
	contains(t, manifest, regexp.MustCompile(`my-\w+`).FindAllString(strings.Join(allValues, " "), -1)...)
	contains(t, manifest, "/lanternist@"+digest, "scheme: HTTPS", "https://$(POD_NAME).lanternist-pods.shop.svc:8080")
}

func TestMistakesAreRefused(t *testing.T) {
	c := newChart(t)
	for values, parts := range map[string][]string{
		"replicas=2":                      {"secret: name", "config: source.url", "cluster: set", "image.tag: set"},
		"replcas=2,apply.wait=maybe":      {"replcas", "/apply/wait"},
		"config=lanternist.yaml":          {"pass the file's text"},
		"config=views: [a.yaml]":          {"--set-file views.NAME"},
		"config=environments: {live: {}}": {"one of: live"},
		"environment=live":                {"has no environments"},
		"environment=live,config=log: {level: warn}\nenvironments: {live: {log: {level: }}}": {"log.level has no value"},
		"views.a/b=text":                  {"a/b"},
		`files.lanternist\.yaml=anything`: {"files: rename"},
	} {
		out, err := c.try("template", c.path, "--kube-version=1.26.0", "--set="+values)
		if err == nil {
			t.Errorf("%s is accepted", values)
		}
		contains(t, out, parts...)
	}
}

func TestWhichChangesRestartPods(t *testing.T) {
	for shape, flag := range shapes {
		c := newChart(t, flag)
		before := c.render()["StatefulSet"]
		for _, change := range []struct {
			file, old, replacement string
			restarts               bool
		}{
			{viewFile, "{name: }", "{country: }", false},
			{configFile, "views:", queue + "views:", shape == "single"},
			{configFile, "views:", "log: {level: debug}\nviews:", true},
		} {
			c.edit(change.file, change.old, change.replacement)
			after := c.render()["StatefulSet"]
			if reflect.DeepEqual(before, after) == change.restarts {
				t.Errorf("%s, %q: want a restart: %t", shape, change.replacement, change.restarts)
			}
			before = after
		}
	}
}

func TestUpdatesKeepOnePodServing(t *testing.T) {
	c := newChart(t, "--set=image.tag=test")
	for _, test := range []struct {
		version, values string
		delays, sleeps  bool
	}{
		{"1.29.9", shapes["cluster"], true, false},
		{"1.30.0-gke.1", shapes["cluster"], true, true},
		{"1.33.9", shapes["cluster"], true, true},
		{"1.34.0-eks-1", shapes["cluster"], false, true},
		{"1.33.9", "--set=replicas=1", false, false},
	} {
		manifest := c.run(c.args("template", test.values, "--kube-version="+test.version)...)
		delays, sleeps := strings.Contains(manifest, "initialDelaySeconds: 30"), strings.Contains(manifest, "preStop:")
		if delays != test.delays || sleeps != test.sleeps {
			t.Errorf("%+v: delays readiness: %t, sleeps before a stop: %t", test, delays, sleeps)
		}
	}
}

// Kubernetes 1.26 has the field only behind a feature gate.
func TestPodsThatAreNotReadyBlockNoDrain(t *testing.T) {
	c := newChart(t, "--set=image.tag=test")
	for version, want := range map[string]bool{"1.26.15": false, "1.27.0-gke.1": true} {
		manifest := c.run(c.args("template", shapes["cluster"], "--kube-version="+version)...)
		if got := strings.Contains(manifest, "unhealthyPodEvictionPolicy: AlwaysAllow"); got != want {
			t.Errorf("%s: evicts pods that are not ready: %t", version, got)
		}
	}
}

// Helm reads YAML 1.1, and all numbers as floats.
func TestSettingsKeepTheirValues(t *testing.T) {
	const section = `access: {on: [NO,y, "no", 9007199254740993, 1.0, -2, "007", 1.5s, 2030-06-30, "a\nb, no 1", {}, null]}`
	c := newChart(t)
	c.edit(configFile, "views:", section+"\nviews:")
	var got, want struct{ Access any }
	must(t, yaml.Unmarshal([]byte(section), &want))
	must(t, yaml.Unmarshal([]byte(c.render()["ConfigMap"].Data[configFile]), &got))
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}

// load parses the configuration among some files, in the environment of a pod.
func load(t *testing.T, files map[string]string) *config.Config {
	t.Helper()
	for name, value := range map[string]string{
		"LANTERNIST_TOKEN": "token-of-the-test", "DAEMON_ADDRESS": firstPod, "POD_NAME": "lanternist-0", "POD_URL": "http://" + firstPod,
	} {
		t.Setenv(name, value)
	}
	dir := t.TempDir()
	for name, text := range files {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	cfg, err := config.Load(filepath.Join(dir, configFile))
	must(t, err)
	return cfg
}

func TestEnvironmentIsMergedAsByTheDaemon(t *testing.T) {
	const text = `
source: {url: "${DATABASE_URL}", tables: [public.a, public.b], create: true, slot: "${SLOT:-shop}"}
postgres: {url: "${DATABASE_URL}"}
views: {files: [a.yaml], auto_rebuild: false}
environments:
  development: {log: {level: debug}}
  production: &deployed
    source: {tables: [public.c], create: false}
    journal: {url: "postgres://127.0.0.1/state"}
    http: {listen: "0.0.0.0:9000", token: "${LANTERNIST_TOKEN}"}
    cluster: {}
    views: ["*.view.yaml"]
  staging: *deployed
`
	t.Setenv("DATABASE_URL", "postgres://127.0.0.1/shop")
	t.Setenv("LANTERNIST_ENV", "staging")
	c := newChart(t, "--set=environment=staging")
	must(t, os.WriteFile(filepath.Join(c.dir, configFile), []byte(text), 0o644))
	want := load(t, map[string]string{configFile: text})
	want.Mirror.Dir, want.Control.Dir, want.HTTP.Listen = stateDir+"/mirror", stateDir+"/control", firstPod
	want.Cluster.Node, want.Cluster.Address = "lanternist-0", "http://"+firstPod
	wanted, err := want.Settings()
	must(t, err)
	got, err := load(t, c.render()["ConfigMap"].Data).Settings()
	if err != nil || !reflect.DeepEqual(got, wanted) {
		t.Errorf("got %v (%v)\nwant %v", got, err, wanted)
	}
}

func TestFilesOfInitPassTheParser(t *testing.T) {
	db := devstack.PostgresServer(t, servers.PostgresOptions{}).Database()
	loadSample(t, db)
	t.Setenv("DATABASE_URL", db.URL())
	c := newChart(t)
	if out, err := exec.Command(harness.Binary(t), "init", "--force", "--dir", c.dir, "--tables=orders").CombinedOutput(); err != nil {
		t.Fatalf("init: %v\n%s", err, out)
	}
	for shape, flag := range shapes {
		cfg := load(t, c.render(flag)["ConfigMap"].Data)
		views, err := cfg.ViewFiles()
		if len(views) != 1 || (cfg.Cluster != nil) != (shape == "cluster") || cfg.Mirror.Dir != stateDir+"/mirror" {
			t.Errorf("%s: views %v (%v), cluster %v, mirror %v", shape, views, err, cfg.Cluster, cfg.Mirror)
		}
	}
}
