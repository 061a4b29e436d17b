package check

import (
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
)

// foldProblems returns the problems in an error of events.DeclaredFolds. Each process has a fold, so that error also
// has the mistakes of processes. These get their own label.
func foldProblems(cfg *config.Config, err error) (problems []kind.Problem) {
	if err == nil {
		return nil
	}
	_, invalid := events.DeclaredProcesses(cfg)
	ofProcesses := kind.Flatten(invalid)
	for _, one := range kind.Flatten(err) {
		where := "folds"
		if len(cfg.Events.Folds) == 0 || slices.ContainsFunc(ofProcesses, func(e error) bool { return e.Error() == one.Error() }) {
			where = "processes"
		}
		problems = append(problems, kind.Problem{Where: where, What: one.Error()})
	}
	return problems
}
