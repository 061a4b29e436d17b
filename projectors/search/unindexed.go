package search

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// CheckIndexed returns query.ErrBadQuery if the result of a search could depend on a value that the index lacks, such as
// infinity. It returns a note for each facet that lacks one. Call it after the search.
func (s *Store) CheckIndexed(ctx context.Context, q query.Query) (notes []string, err error) {
	reader, _, err := s.reader(ctx, s)
	if err != nil {
		return nil, fmt.Errorf("search %s: %w", s.view, readError(err))
	}
	p, err := reader.plan(query.Query{
		Filters: q.Filters, Sort: q.Sort, Facets: q.Facets, Stats: q.Stats, Distinct: q.Distinct, Ranges: q.Ranges, Grouping: q.Grouping, Zone: q.Zone, Near: q.Near,
		Restriction: q.Restriction,
	})
	if err != nil {
		return nil, err
	}
	deciding := p.decidingFields()
	lacking, err := reader.lacking(ctx, p, slices.Concat(deciding, p.Facets))
	for _, f := range lacking {
		what := fmt.Sprintf("%q has a value that Elasticsearch cannot index, such as infinity, NaN or a very long text", f.Path)
		if !slices.Contains(deciding, f) {
			notes = append(notes, what+"; its facet lacks that value")
			continue
		}
		if q.Restriction == nil && (f.Object != "" || p.openSearch && f.LengthMax > 0) {
			what += "; leave such documents out with another filter, or give the view a computed field without that value"
		} else if q.Restriction == nil {
			what += fmt.Sprintf("; add the filter -%s:%s to leave such documents out, or give the view a computed field without that value", query.IgnoredField, f.Exact)
		}
		return nil, fmt.Errorf("%w: %s", query.ErrBadQuery, what)
	}
	return notes, err
}

// decidingFields returns the fields whose missing values would change the matches, their order or a total.
func (p *plan) decidingFields() []*query.Field {
	fields := slices.Concat(comparedFields(p.Filters...), p.Stats, p.Ranges)
	for _, s := range p.Sorts {
		if s.On != nil && !s.ByKey && s.Labels == nil {
			fields = append(fields, s.On)
		}
	}
	if p.Grouping != nil { // the groups themselves report a missing key
		fields = append(fields, p.Grouping.StatFields...)
	}
	return fields
}

// comparedFields returns the fields whose missing values could meet one of the conditions in filters.
func comparedFields(filters ...query.PlannedFilter) (fields []*query.Field) {
	for _, f := range query.PlannedLeaves(filters...) {
		isLong := func(value string) bool { return f.On.LengthMax > 0 && len(value) > f.On.LengthMax }
		lacksYears := f.On.Kind == query.KindDate && !f.On.Rounded && !f.On.DateOnly // date_nanos
		switch {
		case f.Keys != nil, f.Op == query.Contains, f.Op == query.Exists && f.On.Text:
		case f.Op != query.In, lacksYears, slices.ContainsFunc(f.Values, isLong):
			fields = append(fields, f.On)
		}
	}
	return fields
}

// lacking returns those of some fields that lack a value in a document which could match. Most indices lack none, and
// need one request after each refresh.
func (s *Store) lacking(ctx context.Context, p *plan, fields []*query.Field) ([]*query.Field, error) {
	now := s.visible.changes()
	outer := func(f *query.Field) *query.Field { return cmp.Or(s.fields.Fields[f.Object], f) } // an object stands for its paths
	var unknown []*query.Field
	for _, f := range fields {
		if at, _ := s.whole.Load(outer(f).Exact); f.Lossy && at != now && !slices.Contains(unknown, outer(f)) {
			unknown = append(unknown, outer(f))
		}
	}
	anywhere, err := s.withIgnored(ctx, p, unknown, nil)
	if err != nil {
		return nil, err
	}
	for _, f := range unknown {
		if !slices.Contains(anywhere, f) {
			s.whole.Store(f.Exact, now)
		}
	}
	if len(anywhere) == 0 {
		return nil, nil
	}
	var conditions []object
	for _, c := range p.Conditions() {
		must, not := allClauses([]query.PlannedFilter{c}, false)
		holds := object{"bool": object{"filter": must, "must_not": not}}
		conditions = append(conditions, object{"bool": object{"should": []object{holds, p.ignoredClause(comparedFields(c)...)}}})
	}
	fields = slices.DeleteFunc(fields, func(f *query.Field) bool { return !f.Lossy || !slices.Contains(anywhere, outer(f)) })
	return s.withIgnored(ctx, p, fields, append(conditions, p.granting(object{"match_all": object{}})))
}

// withIgnored returns those of some fields that lack a value in a document which meets the conditions.
func (s *Store) withIgnored(ctx context.Context, p *plan, fields []*query.Field, conditions []object) (found []*query.Field, err error) {
	if len(fields) == 0 {
		return nil, nil
	}
	aggs := object{}
	for i, f := range fields {
		aggs[strconv.Itoa(i)] = object{"filter": p.ignoredClause(f)}
	}
	clause := object{"bool": object{"filter": append(conditions, p.ignoredClause(fields...))}}
	answer, err := s.searchFor(ctx, p, object{"size": 0, "track_total_hits": false, "query": clause, "aggs": aggs})
	for i, f := range fields {
		if err == nil && answer.Facets[strconv.Itoa(i)].Documents > 0 {
			found = append(found, f)
		}
	}
	return found, err
}

// ignoredClause matches the documents that have a value in one of the fields which is not indexed.
func (p *plan) ignoredClause(fields ...*query.Field) object {
	paths := make([]string, len(fields))
	var marked []object
	for i, f := range fields {
		if paths[i] = f.Exact; f.Object != "" && p.Fields.Numbers {
			n := numbersOf(f)
			if !f.Keyed { // every path counts
				n.path = ""
			}
			mark := object{"prefix": object{n.field(numberPath): longMark + n.path}}
			marked = append(marked, object{"nested": object{"path": n.list, "query": mark, "ignore_unmapped": true}}) // older formats lack the list
		}
		// OpenSearch does not name a long text in _ignored. The document has its words, but not the keyword beside them.
		if text := p.Fields.Fields[strings.TrimSuffix(f.Exact, ".keyword")]; p.openSearch && text != nil && text.Text && text.Path != f.Exact {
			has := func(path string) object { return object{"exists": object{"field": path}} }
			marked = append(marked, nestedClause(f.Nest, object{"bool": object{"filter": has(text.Path), "must_not": has(f.Exact)}}))
		}
	}
	return object{"bool": object{"should": append(marked, object{"terms": object{query.IgnoredField: paths}})}}
}
