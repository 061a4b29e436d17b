package process

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// checkComparedState is checkComparisons for the conditions on the columns that a starting row fills.
func (p *Process) checkComparedState(table *row.Schema) (all []diag.Problem) {
	var conditions []*Expression
	for _, s := range p.AllStates() {
		conditions = append(conditions, s.When)
		for _, r := range s.Reactions() {
			conditions = append(conditions, r.When)
		}
	}
	for i, e := range conditions {
		if e != nil && slices.Index(conditions, e) == i { // states share reactions
			all = append(all, p.checkComparisons(e, "state", table)...)
		}
	}
	return all
}

// checkComparisons reports the first column of a table that an expression reads of a variable, and compares in another
// way than SQL does. Events have JSON, in which the values of many types are only texts.
func (p *Process) checkComparisons(e *Expression, variable string, table *row.Schema) []diag.Problem {
	for _, c := range e.Comparisons {
		inRow := variable == "state" && len(c.Path) == 1 || variable == "data" && len(c.Path) == 2 && (c.Path[0] == "after" || c.Path[0] == "before")
		at := table.Column(c.Path[len(c.Path)-1])
		if c.Root != variable || !inRow || at < 0 {
			continue
		}
		if t := &table.Columns[at].Type; !comparesAsText(t, c.Ordered) {
			return []diag.Problem{p.Problemf(e.Line, "%s: %s.%s (%s) is compared by its bytes, and SQL can give another result; "+
				"write string(…) around it to compare the text, or let an event rule compare it", e.What, variable, strings.Join(c.Path, "."), t.Name)}
		}
	}
	return nil
}

// comparesAsText reports whether the JSON of a type is equal, or ordered, as its values are in SQL.
func comparesAsText(t *row.Type, ordered bool) bool {
	if !slices.Contains([]row.Class{row.String, row.Enum, row.Interval, row.Time, row.Network}, t.Class) {
		return true
	}
	if equality, err := sqlvalue.EqualityOf(t); err != nil || equality != sqlvalue.Same {
		return false
	}
	order, err := sqlvalue.OrderOf(t)
	return !ordered || err == nil && order == sqlvalue.ByteOrderOf(t)
}
