package query

import (
	"fmt"
	"slices"
)

// PlannedLeaves is Leaves for planned filters.
func PlannedLeaves(filters ...PlannedFilter) (leaves []PlannedFilter) {
	for _, f := range filters {
		if f.IsGroup() {
			leaves = append(leaves, PlannedLeaves(slices.Concat(f.Planned...)...)...)
		} else {
			leaves = append(leaves, f)
		}
	}
	return leaves
}

// planFilters finds the fields of the query's filters, and returns their problems.
func (p *Plan) planFilters() []string {
	p.Query.Filters = ChooseReading(p.Query.Filters, func(path string) bool {
		f := p.Fields.Find(path)
		return f != nil && (f.Keyed || p.Fields.Fields[path] != nil) // a dynamic mapping has every name
	})
	for _, f := range p.Query.Filters {
		if f.mistake != nil && p.Fields.Find(f.Field) == nil {
			return []string{"filter: " + f.mistake.Error()}
		}
	}
	planner := filterPlanner{Plan: p}
	p.Filters = planner.all(p.Query.Filters, "", 0)
	return planner.problems
}

// filterPlanner collects the problems of filters.
type filterPlanner struct {
	*Plan
	problems []string
}

// all plans filters that are depth groups deep. list is that of the braces around them, or "".
func (p *filterPlanner) all(filters []Filter, list string, depth int) (planned []PlannedFilter) {
	for _, f := range ungrouped(filters) {
		var one PlannedFilter
		var err error
		if f.IsGroup() {
			one, err = p.group(f, list, depth+1)
		} else {
			one, err = p.leaf(f, list)
		}
		if err != nil && !slices.Contains(p.problems, "filter: "+err.Error()) {
			p.problems = append(p.problems, "filter: "+err.Error())
		}
		planned = append(planned, one)
	}
	return planned
}

func (p *filterPlanner) group(f Filter, list string, depth int) (PlannedFilter, error) {
	planned := PlannedFilter{Filter: f}
	switch {
	case depth > groupDepthMax:
		return planned, errGroupDepth
	case len(f.Values) > 0 || len(f.Alternatives) == 0:
		return planned, fmt.Errorf("%.64q: a group has alternatives, and no values", f)
	case f.Op == Element && (f.Field == "" || list != ""):
		return planned, fmt.Errorf("%.64q: braces follow the name of a list, outside other braces", f)
	case f.Op == Element:
		list = f.Field
	}
	for _, all := range f.Alternatives {
		planned.Planned = append(planned.Planned, p.all(all, list, depth))
	}
	return planned, nil
}

// leaf checks the list by the field in its braces, so a hidden list gets the error of an unknown field.
func (p *filterPlanner) leaf(f Filter, list string) (PlannedFilter, error) {
	planned, err := p.Fields.planFilter(f)
	switch {
	case err != nil:
		return planned, err
	case len(f.Alternatives) > 0:
		return planned, fmt.Errorf("%q: only a group has alternatives", f.Field)
	case list != "" && len(planned.On.Nest) > len(list):
		return planned, fmt.Errorf("%q belongs to the nested list %q: write it in %[2]s{…}, and not in %s{…}", f.Field, planned.On.Nest, list)
	case list != "" && planned.On.Object == list:
		return planned, fmt.Errorf("%q is one object, so it cannot have braces: write the whole path, as in %s", list, f.Field)
	case list != "" && planned.On.Nest != list:
		return planned, fmt.Errorf("%q is not a nested list, so it cannot have braces: add \"as: nested\" to it in the view", list)
	}
	if planned.On.Kind == KindDate {
		if planned.Periods, err = p.periods(planned.On, f.Values); err != nil {
			return planned, err
		}
	}
	p.Notes = append(p.Notes, p.Fields.notes(&planned)...)
	p.compareNumbers(&planned)
	err = planned.compareAsSQL()
	return planned, err
}
