package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// A daemon would start with each of these mistakes, and then give other answers than expected, or store no backup.
func TestCheckFindsMistakesThatStopNoStart(t *testing.T) {
	db, dir := devstack.Postgres(t), t.TempDir()
	db.Exec(`CREATE TABLE t (id int PRIMARY KEY, code text)`)
	t.Setenv("DATABASE_URL", db.URL())
	for name, text := range map[string]string{
		"lanternist.yaml": fmt.Sprintf(`source: {url: "${DATABASE_URL}", slot: %s, tables: [public.t]}
postgres: {url: "${DATABASE_URL}"}
archive: {url: "file://occupied/archive"}
http: {listen: "127.0.0.1:0"}
views: [t.yaml]
`, db.Name()),
		"t.yaml": `view: t
from: public.t
fields:
  code:
  stock: {cel: "row.id > 1 ? null : dyn(1)"}
search: {mappings: {code: {type: keyword, normalizer: lowercase}}}
`,
		"occupied": "a file, where the archive needs a folder",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	code, stdout, stderr := lanternist("check", "--config", filepath.Join(dir, "lanternist.yaml"))
	if code != exitBadInput {
		t.Errorf("exit code %d, want %d", code, exitBadInput)
	}
	for _, want := range []string{
		`"stock" is not indexed`, "Postgres ignores normalizer", "not a directory",
	} {
		if !strings.Contains(stdout, want) {
			t.Errorf("check does not say %q", want)
		}
	}
	t.Log(stdout, stderr)
}
