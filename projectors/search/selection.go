package search

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// Facets, ranges and sorts on a nested list see only some of its elements; see query.Plan.Selection.

// selectedValuesMax is how many values of such a facet are read. For the others, Elasticsearch only has the number of
// elements, and not that of documents. The buckets of 16 facets stay below the default of search.max_buckets.
const selectedValuesMax = 2000

// aggregateSelected applies an aggregation with buckets to the selected elements of a field's list, if it has a selection.
func (p *plan) aggregateSelected(f *query.Field, aggregation object) object {
	if p.Selection(f.Nest) == nil {
		return aggregation
	}
	return p.aggregateElements(f.Nest, "inner", object{"inner": aggregation})
}

// aggregateElements applies aggregations to the selected elements of a list, or to all if it has no selection. The
// result is under the given name.
func (p *plan) aggregateElements(list, name string, aggs object) object {
	selected := object{"match_all": object{}}
	if braces := p.Selection(list); braces != nil {
		selected = groupClause(braces, true)
	}
	return object{"nested": object{"path": list}, "aggs": object{name: object{"filter": selected, "aggs": aggs}}}
}

// matchingMax is how many matching elements of a hit the server returns: the default of index.max_inner_result_window.
const matchingMax = 100

// innerHits has the elements that matchingClauses have found in a hit, by their list. Offset is that in the outermost list.
type innerHits map[string]struct {
	Hits struct {
		Total total
		Hits  []struct {
			Nested struct{ Offset int } `json:"_nested"`
		}
	}
}

// matchingClauses returns the filters that find the elements for query.Query.OnlyMatching. Every match meets them.
func (p *plan) matchingClauses() (clauses []object) {
	if p.Query.NoHits || p.Query.Nearest != nil || p.Query.Step() == typed.AnyWord {
		return nil
	}
	for _, braces := range p.Matching() {
		inner := object{"name": braces.Field, "size": matchingMax, "_source": false}
		clauses = append(clauses, object{"nested": object{"path": braces.Field, "query": groupClause(&braces, true), "inner_hits": inner}})
	}
	return clauses
}

// keepMatching removes the elements that matchingClauses have not found from the hits of the answer.
func (a *searchAnswer) keepMatching(p *plan, hits []query.Hit) error {
	if p.matchingClauses() == nil {
		return nil
	}
	matching := p.Matching()
	for i := range hits {
		sets := make([][]int, len(matching))
		for n, braces := range matching {
			found := a.Hits.Hits[i].Inner[braces.Field].Hits
			if found.Total.Value > matchingMax {
				return fmt.Errorf("%w: only_matching: Elasticsearch finds at most %d elements in a document; add a condition, or leave it out", query.ErrBadQuery, matchingMax)
			}
			for _, element := range found.Hits {
				sets[n] = append(sets[n], element.Nested.Offset)
			}
		}
		hits[i].KeepElements(p.Query.OnlyMatching, sets)
	}
	return nil
}

// ofDocuments makes the buckets of an aggregation on elements count their documents, too.
func ofDocuments(aggregation object) object {
	aggregation["aggs"] = object{"documents": object{"reverse_nested": object{}}}
	return aggregation
}

// unwrapped returns the answer to the aggregation that aggregateSelected got. Its buckets count documents.
func (a answerFacet) unwrapped() answerFacet {
	if a.Inner == nil {
		return a
	}
	for a.Inner != nil {
		a = *a.Inner
	}
	for i := range a.Buckets {
		a.Buckets[i].Count = a.Buckets[i].Documents.Count
	}
	return a
}

// bySelected applies the options of a sort key to the selected elements of a field's list, if it has a selection.
func (p *plan) bySelected(f *query.Field, order object) object {
	if braces := p.Selection(f.Nest); braces != nil {
		order["nested"] = object{"path": f.Nest, "filter": groupClause(braces, true)}
	}
	return order
}

// checkNestedKeys refuses a query that needs the keys of single elements of a nested list. Keys belong to the document.
func (p *plan) checkNestedKeys() error {
	conditions, read := append(p.Conditions(), p.Matching()...), slices.Concat(p.Facets, p.Stats, p.Ranges, p.Grouping.Fields())
	for _, s := range p.Sorts {
		if s.On == nil {
			continue
		}
		if (s.ByKey || s.Labels != nil) && p.Selection(s.On.Nest) != nil {
			return fmt.Errorf("%w: sort: Elasticsearch cannot sort by %q as in SQL together with a filter on the nested list %q; "+
				"sort by a number or a date of the list, or by a field outside it", query.ErrBadQuery, s.Field, s.On.Nest)
		}
		read = append(read, s.On)
	}
	for _, f := range read {
		if braces := p.Selection(f.Nest); braces != nil {
			conditions = append(conditions, *braces)
		}
	}
	return refuseKeysInBraces(conditions, false)
}

func refuseKeysInBraces(filters []query.PlannedFilter, inBraces bool) error {
	for _, f := range filters {
		if inBraces && f.Keys != nil {
			return fmt.Errorf("%w: filter: Elasticsearch cannot compare %q as in SQL in braces, or together with another condition, a facet, "+
				"a range or a sort on the nested list %q; leave out one of them, or add a field with cel for the filter", query.ErrBadQuery, f.Field, f.On.Nest)
		}
		if err := refuseKeysInBraces(slices.Concat(f.Planned...), inBraces || f.Op == query.Element); err != nil {
			return err
		}
	}
	return nil
}
