package search

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"

	"github.com/lanternist/lanternist/views/query"
)

func statsName(i int) string  { return "s" + strconv.Itoa(i) }
func rangesName(i int) string { return "r" + strconv.Itoa(i) }

// addAggregations adds the groups to a request, and facets, statistics and ranges, each named by its position.
func (p *plan) addAggregations(body object) {
	if !p.Query.HasSummaries() {
		return
	}
	all := object{}
	for i, f := range p.Facets {
		all[facetName(i)] = p.facetBody(f, object{})
	}
	for i, f := range p.Stats {
		if all[statsName(i)] = statsBody(f, distinctExactMax); f.Nest != "" {
			all[statsName(i)] = p.aggregateElements(f.Nest, "inner", object{"inner": all[statsName(i)]})
		}
	}
	for i, f := range p.Ranges {
		ranges := object{"filters": object{"filters": rangeClauses(f, p.Query.Ranges[i].Bounds, p.Bounds[i])}}
		if p.Selection(f.Nest) != nil {
			ranges = p.aggregateSelected(f, ofDocuments(ranges))
		}
		all[rangesName(i)] = ranges
	}
	if p.Grouping != nil {
		p.grouping().addTo(all)
	}
	body["aggs"] = all
}

// The engine almost always counts different values exactly up to these numbers. It needs about 8 bytes for each value.
const (
	distinctExactMax        = 40_000
	distinctExactMaxInGroup = 3000
)

func statsBody(f *query.Field, threshold int) object {
	if f.Distinct {
		field := f.Exact
		if f.EqualsByKey() {
			field = keyField(f)
		}
		return object{"cardinality": object{"field": field, "precision_threshold": threshold}}
	}
	if f.IsJSONNumber() {
		n := numbersOf(f)
		return n.inside(object{"stats": object{"field": n.field(numberValue)}})
	}
	return object{"stats": object{"field": f.Exact}}
}

// facetBody returns the aggregation of a facet. terms has further options of it.
func (p *plan) facetBody(f *query.Field, terms object) object {
	terms["field"], terms["size"] = f.Exact, p.Query.FacetSize
	texts := p.textsOf(f)
	if p.Selection(f.Nest) == nil && texts == nil {
		return object{"terms": terms}
	}
	terms["size"], terms["order"] = selectedValuesMax, []object{{"documents": "desc"}, {"_key": "asc"}}
	if texts == nil {
		return p.aggregateSelected(f, ofDocuments(object{"terms": terms}))
	}
	terms["field"] = texts.field(pathTexts)
	return p.aggregateSelected(f, texts.inside(ofDocuments(object{"terms": terms})))
}

// rangeClauses returns a query for each range. The aggregation "range" would compare large integers as doubles.
func rangeClauses(f *query.Field, bounds []string, periods []query.Period) []object {
	bounds = query.WithoutNegativeZero(bounds)
	for i, period := range periods {
		bounds[i] = dateBound(period.From)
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
		if f.IsJSONNumber() {
			clauses[i] = numbersOf(f).between(between)
		} else {
			clauses[i] = ofThisField(f, object{"range": object{f.Exact: between}})
		}
	}
	return clauses
}

// readSummaries adds statistics, ranges and groups to a result.
func (a *searchAnswer) readSummaries(p *plan, r *query.Result) (err error) {
	for i, f := range p.Stats {
		agg, ok := a.Facets[statsName(i)]
		if !ok {
			return fmt.Errorf("search answer has no statistics of %s", f.Path)
		}
		agg = agg.unwrapped()
		r.Stats = append(r.Stats, statsOf(f, agg.Count+agg.Value, float64(agg.Min), float64(agg.Max), float64(agg.Sum)))
	}
	for i, asked := range p.Query.Ranges {
		counts := a.Facets[rangesName(i)].unwrapped().counts()
		if len(counts) != len(asked.Bounds)+1 {
			return fmt.Errorf("search answer has %d ranges of %s", len(counts), asked.Field)
		}
		r.Ranges = append(r.Ranges, query.RangeCounts{Ranges: asked, Counts: counts})
	}
	if p.Grouping != nil {
		r.Grouped, err = p.grouping().read(a.Facets, a.Shards.Total)
	}
	return err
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
