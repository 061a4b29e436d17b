package mirror

import (
	"testing"

	"github.com/lanternist/lanternist/internal/testing/faults"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
	"github.com/lanternist/lanternist/internal/testing/testplan"
)

// TestSabotageOfSummaries checks for each safeguard that a test fails without it.
func TestSabotageOfSummaries(t *testing.T) {
	testplan.Subject(t, "sabotage-packages")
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
	var all []faults.Sabotage
	for _, off := range sabotage.OfSummaries {
		all = append(all, faults.Sabotage{Off: off, Test: tests[off]})
	}
	faults.WantFailures(t, all...)
}
