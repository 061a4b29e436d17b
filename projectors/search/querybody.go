package search

import (
	"cmp"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
)

// object is a JSON object of a request.
type object = map[string]any

// plan translates a checked query into the parts of requests.
type plan struct {
	*query.Plan
	openSearch bool
	companions *companionWriter // may be nil
}

// plan checks a query against the mapping of the store's definition.
func (s *Store) plan(q query.Query) (*plan, error) {
	checked, err := s.fields.Plan(q)
	if err != nil {
		return nil, err
	}
	p := &plan{checked, s.onOpenSearch(), s.companions}
	return p, cmp.Or(p.checkNestedKeys(), p.checkHours())
}

// queryBody returns the query clause. Filters do not affect the score, text does.
func (p *plan) queryBody(c *query.Catalog) object {
	boolean := object{}
	if filters, not := p.filterClauses(); len(filters)+len(not) > 0 {
		boolean["filter"] = append(filters, p.matchingClauses()...)
		boolean["must_not"] = not
	}
	switch {
	case p.Query.Union != nil:
		boolean["must"] = p.unionClause()
	case p.Query.List != nil:
		boolean["must"] = listClause(p.Query.List)
	case p.Words != nil:
		boolean["must"] = p.wordsClause()
	case strings.TrimSpace(p.Query.Text) != "":
		boolean["must"] = textClause(c.Words(), p.Text)
	}
	if len(boolean) == 0 {
		return p.boosted(object{"match_all": object{}})
	}
	return p.boosted(object{"bool": boolean})
}

// textClause returns a clause that matches documents with all words, each in any field. Elasticsearch gets the
// query that was checked against the limits, and never the reader's own text.
func textClause(fields []string, text *match.Syntax) object {
	if text == nil {
		return object{"match_none": object{}}
	}
	patterns := make([]string, len(fields))
	for i, path := range fields {
		patterns[i] = strings.ReplaceAll(path, "^", "*") // ^ would begin a boost, and cannot be escaped
	}
	return object{"simple_query_string": object{
		"query": text.SplitPrefixes().String(), "fields": patterns, "default_operator": "and", "lenient": true,
	}}
}

// filterClauses returns the conditions that must hold and those that must not.
func (p *plan) filterClauses() (must, not []object) {
	must, not = allClauses(p.Conditions(), false)
	if near := p.Query.Near; near != nil && near.Within > 0 {
		must = append(must, withinClause(near))
	}
	return must, not
}

func nestedClause(nest string, clause object) object {
	if nest == "" {
		return clause
	}
	return object{"nested": object{"path": nest, "query": clause}}
}

// filterClause returns the condition without its nesting.
func filterClause(f *query.PlannedFilter) object {
	if f.Op == query.Group {
		return groupClause(f, false)
	}
	if f.Op == query.Exists {
		return operatorClause(f)
	}
	if f.Numbers != nil {
		return withNumbers(f)
	}
	return ofThisField(f.On, operatorClause(f))
}

// ofThisField returns a comparison that no other field can meet.
func ofThisField(f *query.Field, comparison object) object {
	if f.Kind != query.KindDate || !strings.Contains(f.Exact, "*") {
		return comparison
	}
	// Elasticsearch replaces a range that has all dates of a shard by "exists", which reads the name as a pattern.
	// distance_feature matches the documents that have this very field.
	hasValue := object{"distance_feature": object{"field": f.Exact, "origin": "now", "pivot": "1d"}}
	return object{"bool": object{"filter": []object{comparison, hasValue}}}
}

// operatorClause returns the query for the operator.
func operatorClause(f *query.PlannedFilter) object {
	on := f.On
	if f.Keys != nil {
		on = &query.Field{Exact: keyField(on)}
	}
	path, values := on.Exact, f.Values
	bound := func(last bool) string {
		switch {
		case f.On.Kind != query.KindDate:
			return values[0]
		case last:
			return lastOf(f.Periods[0])
		}
		return dateBound(f.Periods[0].From)
	}
	switch f.Op {
	case query.Exists:
		return object{"exists": object{"field": f.On.Path}}
	case query.Contains:
		return containsClause(f)
	case query.Prefix:
		return object{"prefix": object{path: object{"value": f.Values[0]}}}
	case query.Gt:
		return rangeClause(on, "gt", bound(true))
	case query.Gte:
		return rangeClause(on, "gte", bound(false))
	case query.Lt:
		return rangeClause(on, "lt", bound(false))
	case query.Lte:
		return rangeClause(on, "lte", bound(true))
	}
	if f.On.Kind == query.KindDate {
		return inPeriods(path, f.Periods)
	}
	return object{"terms": object{path: values}}
}

// lastText is greater than the texts of real data: U+10FFFF is the greatest code point, and no character.
var lastText = strings.Repeat("\U0010FFFF", 8)

// rangeClause compares the field with one bound. For a path in a flattened object, Elasticsearch requires both.
func rangeClause(f *query.Field, comparison, value string) object {
	bounds := object{comparison: value}
	switch {
	case !f.Keyed:
	case strings.HasPrefix(comparison, "gt"):
		bounds["lte"] = lastText
	default:
		bounds["gte"] = ""
	}
	return object{"range": object{f.Exact: bounds}}
}

// sortBody returns the keys of the sort clause, without one that makes the order total.
func (p *plan) sortBody() []any {
	var keys []any
	for _, s := range p.Sorts {
		if s.On == nil {
			order := "desc"
			if s.Descending { // "-_score" reverses the order
				order = "asc"
			}
			keys = append(keys, object{query.ScoreField: object{"order": order}})
			continue
		}
		if s.On == p.Place {
			keys = append(keys, distanceSortKey(p.Query.Near))
			continue
		}
		order := object{"order": "asc", "missing": "_last"}
		if s.Descending {
			order["order"] = "desc"
		}
		if s.On.Half { // Elasticsearch 8.19 can fail with 500 when it skips documents by a half_float that some lack
			order["numeric_type"] = "double"
		}
		if s.On.IsJSONNumber() {
			keys = append(keys, numbersOf(s.On).sortKey(p.bySelected(s.On, order)))
			continue
		}
		if texts := p.textsOf(s.On); texts != nil {
			keys = append(keys, texts.sortKey(p.bySelected(s.On, order)))
			continue
		}
		field := s.On.Exact
		if s.ByKey || s.Labels != nil {
			field = keyField(s.On)
		}
		keys = append(keys, object{field: p.bySelected(s.On, order)})
		if s.On.Kind == query.KindInteger {
			keys = append(keys, object{s.On.Exact: p.bySelected(s.On, missingAfterExtreme(s.Descending))})
		}
	}
	if len(keys) == 0 && (p.hasText() || p.Boost != nil) {
		keys = append(keys, object{query.ScoreField: object{"order": "desc"}})
	}
	return keys
}

// byID returns the sort key of the id. It has the direction of the first field, as in Postgres.
func (s *Store) byID(p *plan) object {
	if len(p.Sorts) > 0 && p.Sorts[0].On != nil && p.Sorts[0].Descending {
		return object{s.idField(): object{"order": "desc"}}
	}
	return object{s.idField(): object{"order": "asc"}}
}

// tiesByID reports whether a search sorts by fields alone, in an index that can order equal documents by their ids.
func (s *Store) tiesByID(p *plan) bool { return s.storesIDs && len(p.Sorts) > 0 && !p.scored() }

// totalOrder returns the sort clause of a search without a restriction. Where several pages may be read, it ends with a
// key that no two documents share. With tiesByID, the id orders documents with equal values, as live queries do.
func (s *Store) totalOrder(p *plan, tiesByID bool) []any {
	keys := p.sortBody()
	switch {
	case s.terms != nil && (len(keys) > 0 || p.Query.Numbered):
		keys = append(keys, s.byID(p))
	case tiesByID:
		key := s.byID(p)
		key[s.idField()].(object)["unmapped_type"] = "keyword" // another process may just have promoted another definition
		keys = append(keys, key)
	case p.Query.Numbered:
		keys = append(keys, object{"_doc": object{"order": "asc"}})
	}
	if !p.Query.SinglePage {
		keys = append(keys, object{"_shard_doc": object{"order": "asc"}})
	}
	return keys
}

// missingAfterExtreme returns a second sort key for an integer field. Elasticsearch sorts a missing value as the greatest
// or least integer, which a document may also have. The second key has the same values in the opposite order, so it
// separates only these two.
func missingAfterExtreme(descending bool) object {
	if descending {
		return object{"order": "asc", "mode": "max", "missing": "_last"}
	}
	return object{"order": "desc", "mode": "min", "missing": "_last"}
}

// highlightBody returns the highlight clause, which marks matches of the text. Text after highlightOffsetMax is not
// marked; without this limit, a longer field would be an error.
func (p *plan) highlightBody(c *query.Catalog) object {
	fields := object{}
	// Elasticsearch runs the query again for each field that it marks. Fuzzy terms would then take a time that grows
	// with the square of the number of fields, so each field gets a query that looks only in that field.
	fuzzy := p.HasFuzzyTerms()
	for _, path := range c.Texts() {
		fields[path] = object{}
		if fuzzy {
			fields[path] = object{"highlight_query": textClause([]string{path}, p.Text.AnyWanted())}
		}
	}
	return object{
		"encoder": "html", "pre_tags": []string{"<em>"}, "post_tags": []string{"</em>"},
		"max_analyzed_offset": highlightOffsetMax, "fields": fields,
	}
}

// highlightOffsetMax is the default of index.highlight.max_analyzed_offset.
const highlightOffsetMax = 1_000_000
