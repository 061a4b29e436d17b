package projectors

import (
	"testing"

	"github.com/lanternist/lanternist/internal/testing/faults"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
	"github.com/lanternist/lanternist/internal/testing/testplan"
)

// TestSabotageOfFences checks for each fence that a test fails without it.
func TestSabotageOfFences(t *testing.T) {
	testplan.Subject(t, "sabotage-packages")
	faults.WantFailures(t,
		faults.Sabotage{Off: sabotage.FenceFirst, Test: "TestHolderFencesBeforeItReads", Sign: "document 2 is"},
		faults.Sabotage{Off: sabotage.FencePostgres, Folder: "postgres", Test: "TestFences", Sign: "write: got <nil>"},
		faults.Sabotage{Off: sabotage.FenceRedis, Folder: "cache", Test: "TestStoreSuite", Sign: "write: got <nil>"},
		faults.Sabotage{Off: sabotage.FenceSearch, Folder: "search", Test: "TestFences", Sign: "write: got <nil>"})
}
