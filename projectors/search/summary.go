package search

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/base/period"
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

// Stats describes the finite values of a number in all matching documents.
type Stats struct {
	Field         string
	Count         int64
	Min, Max, Sum float64 // 0 if Count is 0; Sum may be infinite
}

// HasSummaries reports whether the query has facets, statistics or ranges.
func (q *Query) HasSummaries() bool { return len(q.Facets)+len(q.Stats)+len(q.Ranges) > 0 }

// planSummaries finds the fields of statistics and ranges, and returns their problems.
func (p *plan) planSummaries() (problems []string) {
	q := &p.query
	if n := len(q.Facets) + len(q.Stats) + len(q.Ranges); n > facetsMax && n > len(q.Facets) {
		return []string{fmt.Sprintf("facets, stats and ranges name %d fields together, at most %d are allowed", n, facetsMax)}
	}
	for _, name := range q.Stats {
		f, err := p.fields.statsField(name)
		if err != nil {
			problems = append(problems, "stats: "+err.Error())
		}
		p.stats = append(p.stats, f)
	}
	for _, r := range q.Ranges {
		f, err := p.fields.documentField(r.Field, "counted")
		if err == nil {
			err = f.checkBounds(r.Bounds)
		}
		if err != nil {
			problems = append(problems, "ranges: "+err.Error())
		}
		p.ranges = append(p.ranges, f)
	}
	return problems
}

func (f *field) isNumber() bool { return f.kind == kindInteger || f.kind == kindNumber }

// statsField refuses a list, because Postgres stores each of its values only once.
func (c *catalog) statsField(path string) (*field, error) {
	f, err := c.documentField(path, "summed")
	switch {
	case err != nil:
		return nil, err
	case !f.isNumber():
		return nil, fmt.Errorf("%q is not a number; count its values with facets", path)
	case f.many:
		return nil, fmt.Errorf("%q is in a list; add a field with its min, max or sum to the view, and name that", path)
	}
	return f, nil
}

func (f *field) checkBounds(bounds []string) error {
	if !f.isNumber() && f.kind != kindDate {
		return fmt.Errorf("%q is neither a number nor a date; count its values with facets", f.path)
	}
	if len(bounds) == 0 || len(bounds) > boundsMax {
		return fmt.Errorf("%q has %d bounds, want 1 to %d", f.path, len(bounds), boundsMax)
	}
	now := time.Now()
	for i, bound := range bounds {
		if err := f.check(bound, Gte); err != nil {
			return fmt.Errorf("%q: %w", f.path, err)
		}
		if i > 0 && !f.isBefore(bounds[i-1], bound, now) {
			return fmt.Errorf("%q: the bounds must ascend, but %.64q follows %.64q", f.path, bound, bounds[i-1])
		}
	}
	return nil
}

// isBefore compares two valid bounds.
func (f *field) isBefore(a, b string, now time.Time) bool {
	if f.kind == kindDate {
		x, errX := period.Parse(a, now)
		y, errY := period.Parse(b, now)
		return errX == nil && errY == nil && x.From.Before(y.From)
	}
	x, okX := new(big.Rat).SetString(a)
	y, okY := new(big.Rat).SetString(b)
	return okX && okY && x.Cmp(y) < 0
}

func statsName(i int) string  { return "s" + strconv.Itoa(i) }
func rangesName(i int) string { return "r" + strconv.Itoa(i) }

// addAggregations adds facets, statistics and ranges to a request, each named by its position.
func (p *plan) addAggregations(body object) {
	if !p.query.HasSummaries() {
		return
	}
	all := p.facetsBody()
	for i, f := range p.stats {
		all[statsName(i)] = object{"stats": object{"field": f.exact}}
	}
	for i, f := range p.ranges {
		all[rangesName(i)] = object{"filters": object{"filters": f.rangeClauses(p.query.Ranges[i].Bounds)}}
	}
	body["aggs"] = all
}

// rangeClauses returns a query for each range. The aggregation "range" would compare large integers as doubles.
func (f *field) rangeClauses(bounds []string) []object {
	bounds = withoutNegativeZero(bounds)
	for i := range bounds {
		if f.kind == kindDate {
			bounds[i] = dateBound(bounds[i], false)
		}
	}
	clauses := make([]object, len(bounds)+1)
	for i := range clauses {
		between := object{}
		if i > 0 {
			between["gte"] = bounds[i-1]
		}
		if i < len(bounds) {
			between["lt"] = bounds[i]
		}
		clauses[i] = f.ofThisField(object{"range": object{f.exact: between}})
	}
	return clauses
}

// readSummaries adds statistics and ranges to a result.
func (a *searchAnswer) readSummaries(p *plan, r *Result) error {
	for i, name := range p.query.Stats {
		agg, ok := a.Facets[statsName(i)]
		if !ok {
			return fmt.Errorf("search answer has no statistics of %s", name)
		}
		r.Stats = append(r.Stats, Stats{Field: name, Count: agg.Count, Min: float64(agg.Min), Max: float64(agg.Max), Sum: float64(agg.Sum)})
	}
	for i, asked := range p.query.Ranges {
		counts := a.Facets[rangesName(i)].counts()
		if len(counts) != len(asked.Bounds)+1 {
			return fmt.Errorf("search answer has %d ranges of %s", len(counts), asked.Field)
		}
		r.Ranges = append(r.Ranges, RangeCounts{Ranges: asked, Counts: counts})
	}
	return nil
}

// counts returns the number of documents in each bucket.
func (a answerFacet) counts() []int64 {
	counts := make([]int64, len(a.Buckets))
	for i, b := range a.Buckets {
		counts[i] = b.Count
	}
	return counts
}

// answerNumber is a number of an answer. Elasticsearch writes one that is not finite as a string.
type answerNumber float64

// UnmarshalJSON implements json.Unmarshaler.
func (n *answerNumber) UnmarshalJSON(text []byte) error {
	if text[0] != '"' {
		return json.Unmarshal(text, (*float64)(n))
	}
	if *n = answerNumber(math.Inf(1)); text[1] == '-' {
		*n = -*n
	}
	return nil
}
