package httpapi

import (
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/access/live/filter"
)

// grantedEqualities returns the caller's conditions as the Equalities and the Alternatives of a live.Query.
func (r *viewReader) grantedEqualities() (all []filter.Equality, alternatives [][]filter.Equality) {
	if !r.restricted() {
		return nil, nil
	}
	for _, c := range r.grant.Conditions() {
		for _, alternative := range c.Any {
			alternatives = append(alternatives, equalitiesOf(alternative))
		}
	}
	return equalitiesOf(r.grant.Conditions()), alternatives
}

// equalitiesOf returns the conditions by which a hub can index a query.
func equalitiesOf(conditions []rules.Condition) (equalities []filter.Equality) {
	for _, c := range conditions {
		if c.ComparesText() {
			equalities = append(equalities, filter.Equality{Field: c.Field, Values: c.Values})
		}
	}
	return equalities
}
