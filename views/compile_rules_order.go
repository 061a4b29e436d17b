package views

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/expr/userexpr"
)

// ruleOrder warns of rules that never apply, and of those whose callers get more by losing a claim.
func (c *compiler) ruleOrder(rules []Rule) {
	claims := make([][]string, len(rules)) // those that the rows of each rule read
	for i, r := range rules {
		for _, condition := range r.Rows {
			claims[i] = append(claims[i], claimsOf(condition.Expression)...)
		}
	}
	for i, r := range rules {
		text := shadowedRule(r, rules[:i])
		if text == "" && !r.isForAll() {
			text = escapableRule(rules[i:], claims[i:])
		}
		if text != "" {
			c.made.warnings = append(c.made.warnings, Problem{File: c.def.File, Line: c.def.rules.list[i].name.line, Text: text})
		}
	}
}

func claimsOf(expression string) []string {
	program, _ := userexpr.Compile(expression) // Parse has reported its mistakes
	return userexpr.Paths(program)
}

// isForAll reports whether the rule decides for every caller that reaches it.
func (r *Rule) isForAll() bool { return r.When == "" || oneLine(r.When) == "true" }

// shadowedRule returns a warning if an earlier rule decides for all callers of r, or "".
func shadowedRule(r Rule, earlier []Rule) string {
	const either = "; to grant the documents of both, compute one field with all their readers"
	for _, first := range earlier {
		switch {
		case first.isForAll() && !r.isForAll():
			return fmt.Sprintf("rule %q never applies, because rule %q applies to every end user; move that one to the end", r.Name, first.Name)
		case first.isForAll():
			return fmt.Sprintf("rule %q never applies, because rule %q applies to every end user; give that one a when%s", r.Name, first.Name, either)
		case oneLine(first.When) == oneLine(r.When):
			return fmt.Sprintf("rule %q never applies, because rule %q has the same when; change one of them%s", r.Name, first.Name, either)
		}
	}
	return ""
}

// escapableRule returns a warning if a caller of the first rule can get more from a later one by losing a claim, or "".
// claims has those that the rows of each rule read.
func escapableRule(rules []Rule, claims [][]string) string {
	r := rules[0]
	shared := userexpr.Common(claims[0], claimsOf(r.When))
	for i, later := range rules[1:] {
		for _, claim := range shared {
			if !slices.Contains(claims[i+1], claim) {
				return fmt.Sprintf("rule %q reads %s in both when and rows, so a caller who loses that value can get rule %q; "+
					"let when test another claim, such as a role", r.Name, claim, later.Name)
			}
		}
		if later.isForAll() && later.isWiderThan(&r) {
			return fmt.Sprintf("rule %q grants less than rule %q, which a caller gets who lacks the claims of its when; give rule %[2]q a when", r.Name, later.Name)
		}
	}
	return ""
}

// isWiderThan reports whether the texts of two rules show that r shows more fields than the other, or the same
// fields of more rows.
func (r *Rule) isWiderThan(other *Rule) bool {
	shows := func(a, b *Rule) bool { return a.AllFields || !b.AllFields && isSubset(b.Fields, a.Fields) }
	if isSubset(other.Rows, r.Rows) && !isSubset(r.Rows, other.Rows) {
		return false // it has fewer rows
	}
	return shows(r, other) && (!shows(other, r) || isSubset(r.Rows, other.Rows) && !isSubset(other.Rows, r.Rows))
}

func isSubset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(element T) bool { return !slices.Contains(whole, element) })
}
