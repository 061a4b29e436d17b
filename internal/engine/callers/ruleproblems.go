package callers

import (
	"log/slog"

	"github.com/lanternist/lanternist/views"
)

// LogRuleProblems logs what check reports about rules. None of it prevents a start.
func LogRuleProblems(log *slog.Logger, defs []*views.Definition, compiled []*views.View) {
	for _, problem := range RefusedRules(compiled) {
		log.Error("access rule refused", "problem", problem)
	}
	for _, warning := range RuleWarnings(defs, compiled) {
		log.Warn("view with access rules has a warning", "warning", warning)
	}
}

// RefusedRules returns a problem for each rule that grants no documents to any caller.
func RefusedRules(compiled []*views.View) (problems []string) {
	for _, v := range compiled {
		for _, p := range v.RefusedRules() {
			problems = append(problems, p.Error())
		}
	}
	return problems
}
