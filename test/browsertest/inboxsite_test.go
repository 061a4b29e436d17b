package browsertest

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/jwttest"
	"github.com/lanternist/lanternist/test/pagetest"
	"github.com/lanternist/lanternist/test/testplan"
)

// openInbox runs the files of the guide for a team inbox, with other ports and another slot. It returns the daemon and
// the URL of the page, on which the designer is logged in.
func openInbox(t *testing.T) (d *deployment, site string) {
	const secret = "the-secret-that-signs-the-tokens-of-the-inbox"
	guide, err := pagetest.Read("../../docs/guides/team-inbox.md")
	must(t, err)
	listen := harness.Address(t)
	d = &deployment{db: devstack.Postgres(t), dir: t.TempDir(), url: "http://" + listen}
	pages := httptest.NewServer(http.FileServer(http.Dir(filepath.Join(d.dir, "public"))))
	t.Cleanup(pages.Close)

	files := guide.Files()
	files["api-token"], files["jwt-secret"] = token, secret
	files["public/token"] = jwttest.Signed(t, secret, "https://inbox.example", object{"sub": "designer"})
	files["public/lists.html"] = listsPage
	moved := strings.NewReplacer(
		"http://127.0.0.1:8080", d.url, "http://127.0.0.1:8081", pages.URL, "\nhttp:\n", "\nhttp:\n  listen: "+listen+"\n",
		"source: {", "source: {slot: "+d.db.Name()+", ",
	)
	for name, text := range files {
		file := filepath.Join(d.dir, name)
		must(t, os.MkdirAll(filepath.Dir(file), 0o700))
		must(t, os.WriteFile(file, []byte(moved.Replace(text)), 0o600))
	}
	d.db.Exec(files["schema.sql"])
	t.Setenv("DATABASE_URL", d.db.URL())
	cfg, err := config.Load(filepath.Join(d.dir, "lanternist.yaml"))
	must(t, err)
	d.serve(t, cfg)
	buildClient(t, filepath.Join(d.dir, "public", "client"))
	return d, pages.URL
}

// buildClient compiles the TypeScript client into a folder. Package clienttest checks its types.
func buildClient(t *testing.T, dir string) {
	source, err := filepath.Abs("../../clients/typescript")
	must(t, err)
	testplan.DependsOn(t, source)
	text, err := os.ReadFile(filepath.Join(source, "package.json"))
	must(t, err)
	var manifest struct{ DevDependencies struct{ TypeScript string } }
	must(t, json.Unmarshal(text, &manifest))
	if _, err := exec.LookPath("npm"); err != nil {
		devstack.Missing(t, "npm", err)
	}
	build := exec.CommandContext(t.Context(), "npm", "exec", "--yes", "--prefer-offline", "--no-audit", "--no-update-notifier", "--ignore-scripts",
		"--package=typescript@"+manifest.DevDependencies.TypeScript, "--", "tsc", "--project", source, "--noCheck", "--declaration", "false", "--outDir", dir)
	build.Dir = t.TempDir()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the client: %v\n%s", err, out)
	}
}
