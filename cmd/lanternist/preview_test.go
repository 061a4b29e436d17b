package main

import (
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

func TestPreviewCommand(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE t (id int PRIMARY KEY, name text); CREATE TABLE empty (LIKE t INCLUDING ALL);
		INSERT INTO t VALUES (-1, 'x'), (1, '<a>'), (2, 'b'), (3, 'c')`)
	t.Setenv("DATABASE_URL", db.URL())
	t.Chdir(t.TempDir())
	files := map[string]string{
		"lanternist.yaml": `{source: {url: "${DATABASE_URL}", tables: [public.*]}, redis: {url: "${UNSET_URL}"}, views: [v.yaml]}`,
		"v.yaml": `- {view: names, from: t, fields: [name], where: row.id > 0, cache: {}}
- {view: none, from: empty, fields: [name], cache: {}}
- {view: wrong, from: t, fields: [weight], cache: {}}`,
	}
	for name, text := range files {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		args           string
		code           int
		stdout, stderr string
	}{
		{"names 1", exitOK, `{"name":"<a>"}`, ""},
		{"names 1 --json", exitOK, `{"view":"names","documents":[{"id":"1","document":{"name":"<a>"}}],"skipped":0}`, ""},
		{"names --limit 2", exitOK, "1\t{\"name\":\"<a>\"}\n2\t{\"name\":\"b\"}", "skipped 1 id; the first is -1"},
		{"names -- -1", exitFailed, "", "v.yaml:1: where excludes it"},
		{"names x", exitBadInput, "", "an id has the form <id>"},
		{"names --limit 0", exitBadInput, "", "want 1 to 10000"},
		{"name", exitBadInput, "", `did you mean "names"?`},
		{"none", exitOK, "", "view none has no documents"},
		{"wrong", exitBadInput, "", `v.yaml:3: column "weight"`},
	} {
		code, stdout, stderr := lanternist(strings.Fields("preview " + c.args)...)
		if code != c.code || strings.TrimSpace(stdout) != c.stdout || !strings.Contains(stderr, c.stderr) {
			t.Errorf("%s: exit code %d: %s%s", c.args, code, stdout, stderr)
		}
	}
	if entries, err := os.ReadDir("."); err != nil || len(entries) != len(files) {
		t.Errorf("the folder has %v: %v", entries, err)
	}
}
