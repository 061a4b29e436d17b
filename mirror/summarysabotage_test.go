package mirror

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/faults"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
)

// TestSabotageOfSummaries checks for each safeguard that a test fails without it. It compiles the tests again.
func TestSabotageOfSummaries(t *testing.T) {
	if !faults.Heavy() {
		t.Skipf("heavy: set %s=all", faults.VariableSize)
	}
	tests := map[sabotage.Safeguard]string{
		sabotage.SummarySubtract: "TestSummariesFollowRandomChanges",
		sabotage.SummaryCovered:  "TestSummariesFollowRandomChanges",
		sabotage.SummaryFilled:   "TestSummariesFollowRandomChanges",
		sabotage.SummaryStaged:   "TestSummariesFollowRandomChanges",
		sabotage.SummaryFailed:   "TestSummaryWithFailedRowsIsNotRead",
		sabotage.SummaryClear:    "TestSummariesAreDeleted",
		sabotage.SummaryOpen:     "TestSummariesAreDeleted",
		sabotage.SummaryPast:     "TestSummaryIsNotReadInThePast",
		sabotage.SummaryPurge:    "TestPurgeCoversSummariesInAFileWithoutRows",
	}
	binary := filepath.Join(t.TempDir(), "mirror.test")
	if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-tags", "sabotage", "-o", binary).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, off := range sabotage.OfSummaries {
		cmd := exec.CommandContext(t.Context(), binary, "-test.failfast", "-test.run", "^"+tests[off]+"$")
		cmd.Env = append(os.Environ(), sabotage.Variable+"="+string(off))
		if out, err := cmd.CombinedOutput(); err == nil || !bytes.Contains(out, []byte("--- FAIL: "+tests[off])) {
			t.Errorf("without %s, test %q does not fail: %v\n%s", off, tests[off], err, out)
		}
	}
}
