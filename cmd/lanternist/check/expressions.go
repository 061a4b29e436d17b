package check

import (
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/views"
)

// viewWarnings returns the expressions of views that compile, but may not do what was meant. It also returns
// the refused rules, which are errors.
func viewWarnings(compiled []*views.View) (problems []kind.Problem) {
	for _, v := range compiled {
		for _, refused := range v.RefusedRules() {
			problems = append(problems, kind.Problem{Where: "views", What: refused.Error()})
		}
		for _, warning := range v.Warnings() {
			problems = append(problems, kind.Problem{Where: "views", What: warning.Error(), Warning: true})
		}
	}
	return problems
}
