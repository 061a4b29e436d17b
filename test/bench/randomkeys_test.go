package main

import (
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// TestRandomKeys runs the workload with small numbers. It compares every document, and checks the restart.
func TestRandomKeys(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	wantOnRedis(t, "-only random-keys -orders 1100",
		"raw random-keys query, a tenth, random-keys load, a tenth of SQL, random-keys mirror, a tenth, random-keys view, a tenth, "+
			"raw random-keys query, random-keys load of a tenth of SQL, random-keys mirror, random-keys view, "+
			"random-keys changes of SQL, random-keys restart")
}
