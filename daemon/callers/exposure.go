package callers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// Exposures returns a problem for each rule that begins to show a field while the field is changed or removed. Rules
// apply at once, so end users would read the field's earlier values until the rebuild ends.
func (a *Control) Exposures(changes []plan.ViewChange, defs []*views.Definition) []string {
	return exposures(func(view string) []views.Rule { return a.RulesOf(view).Declared() }, changes, defs)
}

// ExposuresAfter is like Control.Exposures while the rules of earlier definitions are in force.
func ExposuresAfter(earlier []*views.Definition, changes []plan.ViewChange, defs []*views.Definition) []string {
	rules := declaredRules(earlier)
	return exposures(func(view string) []views.Rule { return rules[view] }, changes, defs)
}

func exposures(rulesOf func(view string) []views.Rule, changes []plan.ViewChange, defs []*views.Definition) (problems []string) {
	next := declaredRules(defs)
	for _, change := range changes {
		inForce := rulesOf(change.View)
		for _, rule := range next[change.View] {
			var before views.Rule // shows nothing
			if i := slices.IndexFunc(inForce, func(r views.Rule) bool { return r.Name == rule.Name }); i >= 0 {
				before = inForce[i]
			}
			i := slices.IndexFunc(change.Changes, func(e plan.Edit) bool {
				return e.Was != "" && showsField(rule, editedField(e)) && !showsField(before, editedField(e))
			})
			if i >= 0 {
				problems = append(problems, fmt.Sprintf("rule %s of view %s would show the earlier values of %s until the view is rebuilt; "+
					"run `lanternist apply --prepare --wait` first", rule.Name, change.View, editedField(change.Changes[i])))
			}
		}
	}
	return problems
}

// editedField returns the path of the document's field that an edit concerns, or "".
func editedField(e plan.Edit) string {
	path := e.Path
	if inBranch, ok := strings.CutPrefix(path, "union."); ok {
		_, path, _ = strings.Cut(inBranch, ".")
	}
	if field, ok := strings.CutPrefix(path, "fields."); ok {
		return field
	}
	return ""
}

// showsField reports whether a rule shows a field, or a part of it. It reports false for "".
func showsField(rule views.Rule, field string) bool {
	return field != "" && (rule.AllFields || slices.ContainsFunc(rule.Fields, func(shown string) bool {
		return strings.HasPrefix(field+".", shown+".") || strings.HasPrefix(shown+".", field+".")
	}))
}
