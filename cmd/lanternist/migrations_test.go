package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

func TestMigrations(t *testing.T) {
	t.Setenv("LANTERNIST_MIGRATIONS_URL", devstack.Postgres(t).URL())
	for _, step := range []struct{ command, want string }{
		{"status", "Next: lanternist migrations apply"},
		{"apply", "applied 4 snapshots"},
		{"apply", "Everything is applied."},
		{"status --json", `"applied_by": "postgres"`},
		{"print --role app", `GRANT USAGE ON SCHEMA lanternist TO "app"`},
		{"print --inbox", "CREATE TABLE IF NOT EXISTS lanternist_inbox"},
	} {
		code, stdout, stderr := lanternist(append([]string{"migrations"}, strings.Fields(step.command)...)...)
		if code != exitOK || !strings.Contains(stdout, step.want) {
			t.Errorf("migrations %s: code %d, want %q in\n%s%s", step.command, code, step.want, stdout, stderr)
		}
	}
}
