package views

import (
	"fmt"
	"slices"
	"strings"
)

// SharedList returns the path of a list of objects that two conditions of a rule both read, or "". Each condition could
// match a different element, so such a rule grants no documents.
func (v *View) SharedList(rows []RuleRow) string {
	for i, condition := range rows {
		for end, c := range condition.Field {
			below := func(other RuleRow) bool { return strings.HasPrefix(other.Field, condition.Field[:end+1]) }
			if c == '.' && slices.ContainsFunc(rows[:i], below) && v.hasSeveralElements(condition.Field[:end]) {
				return condition.Field[:end]
			}
		}
	}
	return ""
}

// hasSeveralElements reports whether the field at a path can be a list of more than one element.
func (v *View) hasSeveralElements(path string) bool {
	if v.root == nil {
		return slices.ContainsFunc(v.branches, func(b *branch) bool { return b.view.hasSeveralElements(path) })
	}
	if _, f := v.root.shownField(path); f != nil && f.kind == joinField && f.join.limit == 1 {
		return false
	}
	f := fieldAt(v.fields, path)
	return f != nil && f.Many
}

// RefusedRules returns a problem for each rule with a SharedList, and for each whose callers get more by losing a claim;
// see SafeRules. Compile accepts them, so that a daemon still starts. check, apply and a first start refuse them.
func (v *View) RefusedRules() Problems { return v.refusedRules }

// ruleLists finds the rules with a SharedList.
func (c *compiler) ruleLists(rules []Rule) {
	for i, r := range rules {
		for _, rows := range r.Alternatives() {
			if list := c.made.SharedList(rows); list != "" {
				text := fmt.Sprintf("rule %q grants no documents, because different elements of the list %q could meet its conditions; "+
					"keep one of them, and move the others into the where of a join", r.Name, list)
				c.made.refusedRules = append(c.made.refusedRules, Problem{File: c.def.File, Line: c.def.rules.list[i].name.line, Text: text})
				break
			}
		}
	}
}
