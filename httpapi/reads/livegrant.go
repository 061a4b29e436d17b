package reads

import (
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/live"
)

// grantedEqualities returns the caller's conditions as the Equalities and the Alternatives of a live.Query.
func (r *viewReader) grantedEqualities() (all []live.Equality, alternatives [][]live.Equality) {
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
func equalitiesOf(conditions []rules.Condition) (equalities []live.Equality) {
	for _, c := range conditions {
		if c.ComparesText() {
			equalities = append(equalities, live.Equality{Field: c.Field, Values: c.Values})
		}
	}
	return equalities
}
