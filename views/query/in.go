package query

import (
	"fmt"
	"slices"
)

// inMax is how many fields Query.In may name.
const inMax = 64

// inProblems checks Query.In. A hidden field gets the message of one that does not exist.
func (p *Plan) inProblems() (problems []string) {
	switch in := p.Query.In; {
	case len(in) == 0:
		return nil
	case p.Fields.Text == nil:
		return []string{"in needs a text section in the view: add one and wait until the view is built, or leave in out"}
	case len(in) > inMax:
		return []string{fmt.Sprintf("in names %d fields, at most %d are allowed", len(in), inMax)}
	}
	searched := p.Query.scope(p.Fields.Text).Visible().Paths()
	if len(searched) == 0 {
		return []string{"in: the view has no text to search in"}
	}
	for _, path := range p.Query.In {
		if !slices.Contains(searched, path) {
			problems = append(problems, fmt.Sprintf("in: %.64q is not a searched field; text.fields has %s", path, sample(searched)))
		}
	}
	return problems
}
