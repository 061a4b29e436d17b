package check

import (
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/engine"
)

// foldProblems returns the problems in an error of engine.DeclaredFolds. Each process has a fold, so that error also
// has the mistakes of processes. These get their own label.
func foldProblems(cfg *config.Config, err error) (problems []engine.Problem) {
	if err == nil {
		return nil
	}
	_, invalid := engine.DeclaredProcesses(cfg)
	ofProcesses := engine.Flatten(invalid)
	for _, one := range engine.Flatten(err) {
		where := "folds"
		if len(cfg.Events.Folds) == 0 || slices.ContainsFunc(ofProcesses, func(e error) bool { return e.Error() == one.Error() }) {
			where = "processes"
		}
		problems = append(problems, engine.Problem{Where: where, What: one.Error()})
	}
	return problems
}
