package check

import (
	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/views"
)

// viewWarnings returns the expressions of views that compile, but may not do what was meant.
func viewWarnings(compiled []*views.View) (problems []engine.Problem) {
	for _, v := range compiled {
		for _, warning := range v.Warnings() {
			problems = append(problems, engine.Problem{Where: "views", What: warning.Error(), Warning: true})
		}
	}
	return problems
}
