package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// The demo's own command changes the shop without psql, and prints a token as psql would.
func TestDemoStatement(t *testing.T) {
	db := devstack.Postgres(t)
	code, out, problems := lanternist("demo", "--database", db.URL(), "--sql", "CREATE TABLE written AS SELECT 1 AS id")
	if code != exitOK || !strings.Contains(out, "/") {
		t.Fatalf("exit code %d: %s%s", code, out, problems)
	}
	db.Exec("SELECT id FROM written")
	if code, _, problems := lanternist("demo", "--database", db.URL(), "--sql", "UPDATE nothing SET id = 1"); code != exitBadInput || !strings.Contains(problems, `relation "nothing" does not exist`) {
		t.Errorf("exit code %d: %s", code, problems)
	}
}

func TestDemoRefusesNumberOfNodes(t *testing.T) {
	for _, nodes := range []string{"0", "6"} {
		if code, _, problems := lanternist("demo", "--nodes", nodes); code != exitBadInput || !strings.Contains(problems, "between 1 and 5") {
			t.Errorf("%s nodes: exit code %d: %s", nodes, code, problems)
		}
	}
}

func TestDemoRefusesNegativeWorkers(t *testing.T) {
	if code, _, problems := lanternist("demo", "--workers=-1"); code != exitBadInput || !strings.Contains(problems, "--workers is -1") {
		t.Errorf("exit code %d: %s", code, problems)
	}
}
