package query

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// Ranges asks for the numbers of documents below the first bound, from each bound to below the next, and from the last.
type Ranges struct {
	Field  string
	Bounds []string // numbers or dates in ascending order, as in a Filter
}

const boundsMax = 64

// ParseRanges reads a field with its bounds, as in "price:0,50,200". The field may be quoted as in a filter. The error
// wraps ErrBadQuery.
func ParseRanges(text string) (Ranges, error) {
	p := filterParser{text: text}
	field, err := p.path()
	p.skipSpace()
	hasColon := p.take(":")
	r := Ranges{Field: field, Bounds: strings.Split(text[p.at:], ",")}
	for i := range r.Bounds {
		r.Bounds[i] = strings.TrimSpace(r.Bounds[i])
	}
	if err != nil || !hasColon || slices.Contains(r.Bounds, "") {
		return r, fmt.Errorf("%w: ranges: %.64q is not a field with its bounds, such as price:0,50,200", ErrBadQuery, text)
	}
	return r, nil
}

// RangeCounts answers Ranges.
type RangeCounts struct {
	Ranges
	Counts []int64 // one more than there are bounds
}

// HasSummaries reports whether the query has facets, statistics, ranges or groups.
func (q *Query) HasSummaries() bool {
	return q.Summaries() > 0 || q.Grouping != nil
}

// Summaries returns how many fields count towards the limit of facets.
func (q *Query) Summaries() int {
	return len(q.Facets) + len(q.Stats) + len(q.Distinct) + len(q.Ranges)
}

// planSummaries finds the fields of statistics, ranges and groups, and returns their problems.
func (p *Plan) planSummaries() (problems []string) {
	q := &p.Query
	if n := q.Summaries(); n > facetsMax {
		return []string{fmt.Sprintf("facets, stats, distinct and ranges name %d fields together, at most %d are allowed", n, facetsMax)}
	}
	if q.Grouping == nil {
		p.Stats, problems = p.planStats(q.Stats)
	}
	for _, r := range q.Ranges {
		f, err := p.Fields.orNumbers(p.Fields.documentField(r.Field, "counted"))
		var periods []Period
		if err == nil {
			periods, err = p.planBounds(f, r.Bounds)
		}
		if err != nil {
			problems = append(problems, "ranges: "+err.Error())
		}
		p.Ranges, p.Bounds = append(p.Ranges, f), append(p.Bounds, periods)
	}
	if q.Grouping != nil {
		problems = append(problems, p.planGrouping()...)
	}
	return problems
}

func (f *Field) isNumber() bool { return f.Kind == KindInteger || f.Kind == KindNumber }

// planStats finds the fields of some statistics, and then those of Query.Distinct. It leaves out those with a problem.
func (p *Plan) planStats(names []string) (fields []*Field, problems []string) {
	add := func(parameter string, f *Field, err error) {
		if err != nil {
			problems = append(problems, parameter+err.Error())
		} else {
			fields = append(fields, f)
		}
	}
	for _, name := range names {
		f, err := p.Fields.orNumbers(p.Fields.exactField(name, "summed"))
		if err == nil && (!f.isNumber() && f.Kind != KindDate || f.Many && f.Nest == "") {
			_, err = p.Fields.singleNumber(name, "summed")
		}
		add("stats: ", f, err)
	}
	for _, name := range p.Query.Distinct {
		f, err := p.Fields.exactField(name, "counted")
		switch {
		case err != nil:
		case f.Many || f.Keyed || f.Nest != "" || f.Path == IgnoredField || p.Fields.isOpen(name):
			err = fmt.Errorf("%q is in a list or in JSON; name a field with one value, or count the values with facets", name)
		case f.EqualsByKey() && f.SQL.NoKeys:
			err = fmt.Errorf("%q has equal values with different spellings; remove its as: text from the view", name)
		default:
			f = new(*f)
			f.Distinct = true
		}
		add("distinct: ", f, err)
	}
	return fields, problems
}

// EqualsByKey reports whether equal values can have different texts, so that their keys must be compared.
func (f *Field) EqualsByKey() bool {
	c := f.comparer()
	return c != nil && c.EqualsByKey()
}

// singleNumber refuses a list, because Postgres stores each of its values only once.
func (c *Catalog) singleNumber(path, what string) (*Field, error) {
	f, err := c.orNumbers(c.documentField(path, what))
	switch {
	case err != nil:
		return nil, err
	case !f.isNumber():
		return nil, fmt.Errorf("%q is not a number; count its values with facets", path)
	case f.Many:
		return nil, fmt.Errorf("%q is in a list; add a field with its min, max or sum to the view, and name that", path)
	}
	return f, nil
}

// planBounds checks the bounds of ranges. It returns the periods of dates.
func (p *Plan) planBounds(f *Field, bounds []string) (periods []Period, err error) {
	if !f.isNumber() && f.Kind != KindDate {
		return nil, fmt.Errorf("%q is neither a number nor a date; count its values with facets", f.Path)
	}
	if len(bounds) == 0 || len(bounds) > boundsMax {
		return nil, fmt.Errorf("%q has %d bounds, want 1 to %d", f.Path, len(bounds), boundsMax)
	}
	for _, bound := range bounds {
		if err := f.check(bound, Gte); err != nil {
			return nil, fmt.Errorf("%q: %w", f.Path, err)
		}
	}
	if f.Kind == KindDate {
		if periods, err = p.periods(f, bounds); err != nil {
			return nil, err
		}
	}
	for i := 1; i < len(bounds); i++ {
		if periods != nil && !periods[i-1].precedes(periods[i]) || periods == nil && !isLess(bounds[i-1], bounds[i]) {
			return nil, fmt.Errorf("%q: the bounds must ascend, but %.64q follows %.64q", f.Path, bounds[i], bounds[i-1])
		}
	}
	return periods, nil
}

// isLess compares two valid numbers.
func isLess(a, b string) bool {
	x, okX := new(big.Rat).SetString(a)
	y, okY := new(big.Rat).SetString(b)
	return okX && okY && x.Cmp(y) < 0
}
