package views

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/expr"
)

// orderedRule is a rule with the facts that ruleOrder compares.
type orderedRule struct {
	Rule
	when   *expr.Program // nil without a when
	claims [][]string    // for each of its Alternatives, the claims that the conditions read
}

// ruleOrder refuses a rule if its callers can get more from another rule. It warns of rules and defaults that never apply.
func (c *compiler) ruleOrder(rules []Rule) {
	all := ordered(rules)
	for i := range all {
		at := Problem{File: c.def.File, Line: c.def.rules.list[i].name.line}
		var wider int
		if at.Text, wider = ruleProblem(all, i); wider < len(all) {
			c.made.refusedRules = append(c.made.refusedRules, at)
		} else if at.Text != "" {
			c.made.warnings = append(c.made.warnings, at)
		}
		if expr.HasDefault(all[i].when) || slices.ContainsFunc(all[i].Compared(), func(c RuleRow) bool { return expr.HasDefault(programOf(c.Expression)) }) {
			at.Text = fmt.Sprintf("rule %q has a test or default for a missing claim, which grants nothing; "+
				"give the claim a default where it is defined, as in roles: coalesce(jwt.roles, [])", all[i].Name)
			c.made.warnings = append(c.made.warnings, at)
		}
	}
}

// SafeRules returns how many of the first rules may apply. The next one would grant a caller too much.
func SafeRules(rules []Rule) int {
	all, safe := ordered(rules), len(rules)
	for i := range all {
		_, wider := ruleProblem(all, i)
		safe = min(safe, wider)
	}
	return safe
}

// ruleProblem returns the problem of a rule, or "". wider is the index of a rule that can grant its callers more, or
// len(all) if there is none.
func ruleProblem(all []orderedRule, at int) (problem string, wider int) {
	r := all[at]
	if oneLine(r.When) == "false" {
		return fmt.Sprintf("rule %q never applies, because its when is false; change that, or remove the rule", r.Name), len(all)
	}
	for i, first := range all[:at] {
		if problem = shadowedRule(r, first); problem != "" && first.isWiderThan(&r.Rule) {
			return problem, i
		} else if problem != "" {
			return problem, len(all)
		}
	}
	return escapableRule(all, at)
}

func ordered(rules []Rule) []orderedRule {
	all := make([]orderedRule, len(rules))
	for i, r := range rules {
		all[i].Rule = r
		if r.When != "" {
			all[i].when = programOf(r.When)
		}
		for _, rows := range r.Alternatives() {
			var claims []string
			for _, condition := range rows {
				claims = append(claims, expr.ClaimPaths(programOf(condition.Expression))...)
			}
			all[i].claims = append(all[i].claims, claims)
		}
	}
	return all
}

func programOf(expression string) *expr.Program {
	program, _ := expr.CompileRule(expression) // Parse has reported its mistakes
	return program
}

// isForAll reports whether the rule applies to every caller that reaches it.
func (r *orderedRule) isForAll() bool {
	if r.when == nil {
		return true
	}
	result, _ := r.when.Eval(expr.Claims{}) // an error leaves no value
	holds, _ := result.Holds()
	return holds
}

// GrantsNothing reports whether the rule compares a field with the empty list.
func (r *Rule) GrantsNothing() bool {
	return slices.ContainsFunc(r.Rows, func(c RuleRow) bool { return oneLine(c.Expression) == "[]" })
}

// shadowedRule returns a problem if the earlier rule first applies to all callers of r. Otherwise it returns "".
func shadowedRule(r, first orderedRule) string {
	const either = "; to grant the documents of both, write one rule with rows: {any: [{…}, {…}]}"
	switch {
	case first.isForAll() && !r.isForAll():
		return fmt.Sprintf("rule %q never applies, because rule %q applies to every end user; move that one to the end", r.Name, first.Name)
	case first.isForAll():
		return fmt.Sprintf("rule %q never applies, because rule %q applies to every end user; give that one a when%s", r.Name, first.Name, either)
	case oneLine(first.When) == oneLine(r.When):
		return fmt.Sprintf("rule %q never applies, because rule %q has the same when; change one of them%s", r.Name, first.Name, either)
	case expr.Implies(r.when, first.when):
		return fmt.Sprintf("rule %q never applies, because the when of rule %q is true for all its callers; move it before that rule%s", r.Name, first.Name, either)
	}
	return ""
}

// escapableRule checks whether a caller of a rule can get more from a later rule by losing a claim. If so, it returns a
// problem and the index of the later rule. Otherwise it returns "" and len(all).
func escapableRule(all []orderedRule, at int) (problem string, wider int) {
	r := all[at]
	shared := expr.CommonPaths(slices.Concat(r.claims...), expr.ClaimPaths(r.when))
	for i := at + 1; i < len(all) && !r.isForAll(); i++ {
		later := all[i]
		if later.GrantsNothing() {
			continue
		}
		for _, claim := range shared {
			if slices.ContainsFunc(later.claims, func(needed []string) bool { return !slices.Contains(needed, claim) }) {
				return fmt.Sprintf("rule %q reads %s in both when and rows, so a caller who loses that value can get rule %q; "+
					"let when test another claim, such as a role", r.Name, claim, later.Name), i
			}
		}
		if later.isForAll() {
			return fmt.Sprintf("a caller who lacks the claims that rule %q tests gets rule %q; "+
				"give rule %[2]q a when that names its callers, such as user.role == 'member'", r.Name, later.Name), i
		}
	}
	return "", len(all)
}

// isWiderThan reports whether the texts of two rules show that r shows more fields than the other, or the same
// fields of more rows.
func (r *Rule) isWiderThan(other *Rule) bool {
	shows := func(a, b *Rule) bool { return a.AllFields || !b.AllFields && isSubset(b.Fields, a.Fields) }
	if other.includesRows(r) && !r.includesRows(other) {
		return false // it has fewer rows
	}
	return shows(r, other) && (!shows(other, r) || r.includesRows(other) && !other.includesRows(r))
}

// includesRows reports whether the texts of two rules show that r grants each document that the other one grants.
func (r *Rule) includesRows(other *Rule) bool {
	for _, narrow := range other.Alternatives() {
		if !slices.ContainsFunc(r.Alternatives(), func(wide []RuleRow) bool { return isSubset(wide, narrow) }) {
			return false
		}
	}
	return true
}

func isSubset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(element T) bool { return !slices.Contains(whole, element) })
}
