package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/cli/check"
	"github.com/lanternist/lanternist/internal/engine/kind"
	"github.com/lanternist/lanternist/plan"
)

func TestCheckEndsWithItsVerdict(t *testing.T) {
	problem, warning := kind.Problem{Where: "source", What: "a"}, kind.Problem{Where: "views", What: "b", Warning: true}
	for want, r := range map[string]*check.Report{
		"Nothing is wrong. Next: lanternist run":                                   {Plan: &plan.Plan{}, Notes: []kind.Problem{{What: "c", Fix: "d"}}},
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
