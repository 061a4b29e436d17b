package query

import (
	"fmt"

	"github.com/lanternist/lanternist/views/typed"
)

// NoBoost is the value of Query.Boost that turns off Query.DefaultBoost.
const NoBoost = "_none"

// boostPath returns the path of the number that multiplies the scores, or "".
func (q *Query) boostPath() string {
	switch {
	case q.Boost == NoBoost:
		return ""
	case q.Boost == "" && q.Typed != nil && (q.Restriction == nil || q.Restriction.Visible(q.DefaultBoost)):
		return q.DefaultBoost
	}
	return q.Boost
}

// appliesBoost reports whether this request of a search multiplies its scores. A list by words has the factor already. A
// list by meaning gets it after the mix, so that it also counts for the nearest documents.
func (q *Query) appliesBoost() bool {
	if q.Meaning {
		return q.Nearest == nil && q.Step() == typed.AllWords
	}
	return q.List == nil
}

// planBoost finds the field of the boost, and returns its problems.
func (p *Plan) planBoost() (problems []string) {
	path := p.Query.boostPath()
	if path == "" {
		return nil
	}
	f, err := p.Fields.boostField(path)
	switch {
	case err != nil && p.Query.Boost != "":
		return []string{"boost: " + err.Error()}
	case err != nil: // the default is in force before the generation with its field is live
		p.Notes = append(p.Notes, fmt.Sprintf("text.boost is not applied, because the live generation has no number %q", path))
	case p.Query.appliesBoost():
		p.Boost = f
	}
	return nil
}

func (c *Catalog) boostField(path string) (*Field, error) {
	if f := c.Find(path); f != nil && !f.isNumber() {
		return nil, fmt.Errorf("%q is not a number; name one such as the sales, or %s", path, NoBoost)
	}
	return c.singleNumber(path, "a factor of the score")
}
