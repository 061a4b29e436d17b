package httpapi

import (
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/faults"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
	"github.com/lanternist/lanternist/internal/testing/testplan"
)

// TestSabotageOfReads checks for each safeguard of restricted reads that tests fail without it.
func TestSabotageOfReads(t *testing.T) {
	testplan.Subject(t, "sabotage-packages")
	const random = "TestNonInterference/memory"
	all := []faults.Sabotage{
		{Off: sabotage.RulePrincipal, Test: "TestReadWithoutPrincipalIsRefused"},
		{Off: sabotage.RuleViews, Test: "TestViewsOfACaller"},
		{Off: sabotage.RuleWhole, Test: "TestReadsWithoutRulesAreRefused"},
		{Off: sabotage.RuleLive, Test: "TestGenerationWithoutTheFieldOfARule"},
		{Off: sabotage.RuleRows, Test: random},
		{Off: sabotage.RuleFields, Test: random, Sign: marker},
		{Off: sabotage.RuleAbsence, Test: "TestRulesOnANodeThatReadsTheSinks"},
		{Off: sabotage.RuleFailures, Test: "TestOwnDeadLetterIsMissing"},
		{Off: sabotage.RuleFailures, Test: random},
		{Off: sabotage.RuleMirror, Test: "TestForbiddenDocumentIsMissing"},
		{Off: sabotage.RuleLookups, Test: "TestRestrictedLookupNeedsVisibleFields"},
		{Off: sabotage.RuleExcluded, Test: "TestRestrictedLookupSkipsUpToALimit"},
		{Off: sabotage.RulePages, Test: random},
		{Off: sabotage.RuleETag, Test: "TestETagFollowsTheGrant"},
		{Off: sabotage.RulePrivate, Test: "TestRestrictedAnswersArePrivate"},
		{Off: sabotage.RuleErrors, Test: "TestRestrictedFailuresHaveFixedTexts", Sign: marker},
		{Off: sabotage.RuleFilter, Test: "TestRestrictedSearchKeepsToVisibleFields", Sign: "totals"},
		{Off: sabotage.RuleQuery, Test: "TestRestrictedSearchKeepsToVisibleFields", Sign: "facets=secret"},
		{Off: sabotage.RuleWords, Test: "TestRestrictedSearchKeepsToVisibleFields", Sign: "totals"},
		{Off: sabotage.RuleWords, Folder: "../projectors/search", Test: "TestRestrictedSuite/leaks", Sign: "zeb*"},
		{Off: sabotage.RuleHistory, Test: "TestPastNeedsPermission"},
		{Off: sabotage.RuleStates, Test: "TestNonInterferenceOfThePast"},
		{Off: sabotage.RuleErrors, Test: "TestRestrictedPastHasFixedTexts"},
	}
	for _, off := range sabotage.OfReads {
		if !slices.ContainsFunc(all, func(s faults.Sabotage) bool { return s.Off == off }) {
			t.Errorf("no test is without %s", off)
		}
	}
	faults.WantFailures(t, all...)
}
