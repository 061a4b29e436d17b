package browsertest

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

const (
	searchIssuer = "https://shop.example"
	searchSecret = "the-secret-that-signs-the-tokens-of-the-shop"
	searchTenant = "00000000-0000-4000-8000-00000000000a"
)

// openSearchSite starts a daemon with the views in_postgres, in_elasticsearch and product_page. It returns the daemon,
// and the URL of a site with the example page, widgets.html and the API.
func openSearchSite(t *testing.T) (d *deployment, site string) {
	pages := buildSearchPages(t)
	listen, cluster := harness.Address(t), devstack.Elasticsearch(t)
	d = &deployment{db: devstack.Postgres(t), dir: t.TempDir(), url: "http://" + listen}
	d.db.Exec(readText(t, "testdata/instantsearch/articles.sql"))
	must(t, shop.Create(t.Context(), d.db.Conn(t.Context()), shop.Size{Customers: 1, Products: 30}))
	articles := readText(t, "testdata/instantsearch/articles.yaml")
	for name, text := range map[string]string{
		"postgres.yaml":      "view: in_postgres\npostgres: {}\n" + articles,
		"elasticsearch.yaml": "view: in_elasticsearch\nsearch: {}\n" + articles,
		"products.yaml":      string(shop.Definition("product_page")) + "text: {fields: [name]}\n",
		"lanternist.yaml":    readText(t, "testdata/instantsearch/lanternist.yaml"),
	} {
		must(t, os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o600))
	}
	for name, value := range map[string]string{
		"URL": d.db.URL(), "NAME": d.db.Name(), "ELASTICSEARCH": cluster.URL(), "PREFIX": cluster.Prefix(),
		"LISTEN": listen, "TOKEN": token, "ISSUER": searchIssuer, "SECRET": searchSecret,
	} {
		t.Setenv("SHOP_"+name, value)
	}
	cfg, err := config.Load(filepath.Join(d.dir, "lanternist.yaml"))
	must(t, err)
	d.serve(t, cfg)

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: listen})
	proxy.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // the page cancels requests
	mux := http.NewServeMux()
	mux.Handle("/", http.FileServer(http.Dir(pages)))
	mux.HandleFunc("/v1/", func(w http.ResponseWriter, r *http.Request) {
		d.requests.Add(1)
		if strings.Contains(r.URL.Path, "/product_page/") { // the demo needs no credential
			r.Header.Set("Authorization", "Bearer "+token)
		}
		d.disturbing(proxy).ServeHTTP(w, r)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return d, server.URL
}

// buildSearchPages checks the types of examples/instantsearch and of the test pages, and bundles them, in a copy of
// their folders. It returns the folder of the result.
func buildSearchPages(t *testing.T) string {
	if _, err := exec.LookPath("npm"); err != nil {
		devstack.Missing(t, "npm", err)
	}
	const root, source, example = "../..", "clients/typescript/src", "examples/instantsearch"
	copied := t.TempDir()
	dir := filepath.Join(copied, example)
	must(t, os.CopyFS(filepath.Join(copied, source), os.DirFS(filepath.Join(root, source))))
	must(t, os.CopyFS(dir, os.DirFS("testdata/instantsearch")))
	for _, name := range []string{"index.html", "package.json", "package-lock.json", "search.tsx", "filters.tsx", "results.tsx", "style.css", "tsconfig.json", "vite.config.js"} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(readText(t, filepath.Join(root, example, name))), 0o600))
	}
	if strings.Contains(readText(t, filepath.Join(dir, "package-lock.json")), `"resolved"`) {
		t.Error("package-lock.json names a registry; write it again with the folder's .npmrc")
	}
	const bundleWidgets = `import {build} from "vite"; await build({build: {emptyOutDir: false, rolldownOptions: {input: ["widgets.html", "autocomplete.html"]}}})`
	for _, command := range [][]string{
		{"npm", "ci", "--include=dev", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-update-notifier"},
		{"npm", "run", "build", "--no-update-notifier"},
		{"node", "--input-type=module", "--eval", bundleWidgets},
	} {
		cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
	return filepath.Join(dir, "dist")
}

func readText(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	return string(text)
}
