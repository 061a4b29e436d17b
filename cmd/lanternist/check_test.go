package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cmd/lanternist/check"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views/plan"
)

func TestCheckEndsWithItsVerdict(t *testing.T) {
	problem, warning := kind.Problem{Where: "source", What: "a"}, kind.Problem{Where: "views", What: "b", Warning: true}
	for want, r := range map[string]*check.Report{
		"Nothing is wrong. Next: lanternist run":                                   {Plan: &plan.Plan{}},
		"Found no problem, but 1 note. Next: lanternist run":                       {Plan: &plan.Plan{}, Notes: []kind.Problem{{What: "c", Fix: "d"}}},
		"Found no problem, but 1 warning. Next: lanternist apply":                  {Plan: &plan.Plan{Warnings: []string{"e"}}, Against: check.AgainstDaemon},
		"Found 1 problem. Next: correct the above, and check again":                {Plan: &plan.Plan{}, Problems: []kind.Problem{problem}},
		"Found 2 problems and 1 warning. Next: correct the above, and check again": {Problems: []kind.Problem{problem, warning, problem}},
	} {
		var out strings.Builder
		printReport(&out, r)
		if !strings.HasSuffix(out.String(), "\n\n"+want+"\n") {
			t.Errorf("the last line is not %q:\n%s", want, out.String())
		}
	}
}

func TestCheckRefusesFlagsThatConflict(t *testing.T) {
	for flags, want := range map[string]string{
		"--save a":                          "need --schema-only",
		"--before a":                        "need --schema-only",
		"--schema-only --sql":               "--sql cannot",
		"--schema-only --save a --before b": "--save cannot",
	} {
		var out strings.Builder
		if code := realMain(strings.Fields("check "+flags), &out, &out); code != exitBadInput || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit code %d: %s", flags, code, out.String())
		}
	}
}

func TestCheckPrintsEachNoteOnce(t *testing.T) {
	db, dir := devstack.Postgres(t), t.TempDir()
	t.Setenv("DATABASE_URL", db.URL())
	for i := range 12 {
		db.Exec(fmt.Sprintf("CREATE TABLE t%d (id int PRIMARY KEY, wait interval)", i))
	}
	runInit(t, dir)
	args := []string{"check", "--schema-only", "--config", filepath.Join(dir, "lanternist.yaml")}
	code, text, _ := lanternist(args...)
	for _, want := range []string{"can differ from SQL", "this matters only", "view t0: facets", "and 2 more", "Found no problem, but 1 note.\n"} {
		if code != exitOK || strings.Count(text, want) != 1 {
			t.Errorf("exit code %d; want %q once:\n%s", code, want, text)
		}
	}
	if _, text, _ = lanternist(append(args, "--json")...); strings.Count(text, "can differ from SQL") != 12 {
		t.Errorf("want a note for each view:\n%s", text)
	}
}

func TestCheckNotesSuspectJoins(t *testing.T) {
	db, dir := devstack.Postgres(t), t.TempDir()
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(`CREATE TABLE shops (id int PRIMARY KEY); CREATE TABLE items (id int PRIMARY KEY, shop int REFERENCES shops);
		CREATE TABLE signs (id int PRIMARY KEY, shop int UNIQUE REFERENCES shops)`)
	runInit(t, dir)
	const view = "view: joined\nfrom: shops\npostgres: {}\nfields:\n  a: {one: items, on: {shop: id}, value: id}\n  b: {one: signs, on: {shop: id}, value: id}\n"
	if err := os.WriteFile(filepath.Join(dir, "views", "joined.yaml"), []byte(view), 0o600); err != nil {
		t.Fatal(err)
	}
	code, text, _ := lanternist("check", "--schema-only", "--config", filepath.Join(dir, "lanternist.yaml"))
	if code != exitOK || strings.Count(text, "can find several rows") != 1 || !strings.Contains(text, "joined.yaml:5: join a") {
		t.Errorf("exit code %d:\n%s", code, text)
	}
}
