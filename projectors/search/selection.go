package search

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/views/query"
)

// Facets, ranges and sorts on a nested list see only some of its elements; see query.Plan.Selection.

// selectedValuesMax is how many values of such a facet are read. For the others, Elasticsearch only has the number of
// elements, and not that of documents. The buckets of 16 facets stay below the default of search.max_buckets.
const selectedValuesMax = 2000

// ofSelected applies an aggregation with buckets to the selected elements of a field's list, if it has a selection.
func (p *plan) ofSelected(f *query.Field, aggregation object) object {
	braces := p.Selection(f.Nest)
	if braces == nil {
		return aggregation
	}
	selected := object{"filter": groupClause(braces, true), "aggs": object{"inner": aggregation}}
	return object{"nested": object{"path": f.Nest}, "aggs": object{"inner": selected}}
}

// ofDocuments makes the buckets of an aggregation on elements count their documents, too.
func ofDocuments(aggregation object) object {
	aggregation["aggs"] = object{"documents": object{"reverse_nested": object{}}}
	return aggregation
}

// unwrapped returns the answer to the aggregation that ofSelected got. Its buckets count documents.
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
	conditions, read := p.Conditions(), slices.Concat(p.Facets, p.Ranges, p.Grouping.Fields())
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
