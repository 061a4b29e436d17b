// Package testplan divides the tests into the core, the subjects and the manual runs.
//
// A test belongs to the core unless its first statement calls [Subject] or [Manual]. `make test` and a plain `go test`
// run the core. The file .ci/subjects lists the subjects and their parts, and the command testrun finds their tests in
// the source.
//
// [Seed] and [Size] give random and large tests their seed and their size.
package testplan

import (
	"flag"
	"os"
	"testing"
)

// Subject assigns a top-level test to a part of a subject, such as "cluster/nodes". The test then runs only if the flag
// -run selects it, as `make test SUBJECT=name` does. It never runs with -short.
func Subject(t *testing.T, name string) {
	t.Helper()
	if testing.Short() || flag.Lookup("test.run").Value.String() == "" {
		t.Skipf("not in the core; run: make test SUBJECT=%s", name)
	}
}

// Manual marks a top-level test that needs root, hours or a quiet machine. CI never runs it. The test is skipped unless
// the environment variable is set, as the command does.
func Manual(t *testing.T, variable, command string) {
	t.Helper()
	if os.Getenv(variable) == "" {
		t.Skipf("a manual test; run: %s", command)
	}
}
