package search

import "github.com/lanternist/lanternist/views/query"

// allClauses returns the clauses of filters that must hold, and of those that must not. inElement reports that they are
// applied to an element of a nested list, and not to the document.
func allClauses(filters []query.PlannedFilter, inElement bool) (must, not []object) {
	must, not = []object{}, []object{}
	for _, f := range filters {
		var clause object
		switch {
		case f.Op == query.Element:
			clause = nestedClause(f.Field, groupClause(&f, true))
		case f.Op == query.Group:
			clause = groupClause(&f, inElement)
		case inElement || f.Keys != nil: // see checkNestedKeys
			clause = filterClause(&f)
		default:
			clause = nestedClause(f.On.Nest, filterClause(&f))
		}
		if f.Not {
			not = append(not, clause)
		} else {
			must = append(must, clause)
		}
	}
	return must, not
}

// groupClause returns the condition that an alternative of a group holds.
func groupClause(group *query.PlannedFilter, inElement bool) object {
	alternatives := make([]object, len(group.Planned))
	for i, all := range group.Planned {
		must, not := allClauses(all, inElement)
		alternatives[i] = object{"bool": object{"filter": must, "must_not": not}}
	}
	switch len(alternatives) {
	case 0:
		return object{"match_none": object{}}
	case 1:
		return alternatives[0]
	}
	return object{"bool": object{"should": alternatives, "minimum_should_match": 1}}
}
