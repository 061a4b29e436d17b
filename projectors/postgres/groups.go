package postgres

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// conditionOf finds the columns of a filter.
func (r *record) conditionOf(f query.PlannedFilter) condition {
	if f.Op == query.Contains {
		return condition{Filter: f.Filter, column: &r.Columns[r.columnOf(f.On).Folded]}
	}
	if f.Numbers != nil {
		return condition{Filter: f.Filter, column: r.columnOf(f.On), numbers: new(r.conditionOf(*f.Numbers))}
	}
	if !f.IsGroup() {
		return condition{Filter: f.Filter, column: r.compared(r.columnOf(f.On), f.Keys != nil), periods: f.Periods}
	}
	group := condition{Filter: f.Filter}
	for _, all := range f.Planned {
		group.alternatives = append(group.alternatives, r.conditionsOf(all))
	}
	return group
}

func (r *record) conditionsOf(filters []query.PlannedFilter) (list []condition) {
	for _, f := range filters {
		list = append(list, r.conditionOf(f))
	}
	return list
}

// anyColumn reports whether one of the columns of conditions passes a test, also in groups.
func anyColumn(conditions []condition, test func(*column) bool) bool {
	return slices.ContainsFunc(conditions, func(c condition) bool {
		if c.IsGroup() {
			return anyColumn(slices.Concat(c.alternatives...), test)
		}
		return test(c.column)
	})
}

// groupSQL is condition.sql for a group.
func (c *condition) groupSQL(st *statement, r *record) (text string, err error) {
	if c.Op == query.Element {
		text, err = c.inAnyElement(st, r)
	} else {
		text, err = c.join(func(inner *condition) (string, error) { return inner.sql(st, r) })
	}
	return c.signed(text), err
}

// join returns the condition that an alternative of a group holds. each returns the SQL of one part of it.
func (c *condition) join(each func(*condition) (string, error)) (string, error) {
	alternatives := make([]string, len(c.alternatives))
	for i, all := range c.alternatives {
		parts := make([]string, len(all))
		for j := range all {
			var err error
			if parts[j], err = each(&all[j]); err != nil {
				return "", err
			}
		}
		alternatives[i] = cmp.Or(strings.Join(parts, " AND "), "true")
	}
	return "(" + cmp.Or(strings.Join(alternatives, " OR "), "false") + ")", nil
}

// signed applies Not to the SQL of the condition.
func (c *condition) signed(text string) string {
	if c.Not {
		return "(" + text + ") IS NOT TRUE"
	}
	return "(" + text + ")"
}
