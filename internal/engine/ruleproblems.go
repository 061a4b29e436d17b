package engine

import (
	"log/slog"

	"github.com/lanternist/lanternist/views"
)

// logRuleProblems logs what check reports about rules. None of it prevents a start.
func logRuleProblems(log *slog.Logger, defs []*views.Definition, compiled []*views.View) {
	for _, problem := range refusedRules(compiled) {
		log.Error("access rule refused", "problem", problem)
	}
	for _, warning := range ruleWarnings(defs, compiled) {
		log.Warn("view with access rules has a warning", "warning", warning)
	}
}

// refusedRules returns a problem for each rule that grants no documents to any caller.
func refusedRules(compiled []*views.View) (problems []string) {
	for _, v := range compiled {
		for _, p := range v.RefusedRules() {
			problems = append(problems, p.Error())
		}
	}
	return problems
}
