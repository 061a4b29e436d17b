package searchbox

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// summariesOf returns a request for the summaries of one field, without the filters on it.
func (r Request) summariesOf(field string) Request {
	other := func(name string) bool { return !query.SameField(name, field) }
	r.Facets = slices.DeleteFunc(slices.Clone(r.Facets), other)
	r.Stats = slices.DeleteFunc(slices.Clone(r.Stats), other)
	r.Distinct = slices.DeleteFunc(slices.Clone(r.Distinct), other)
	r.Ranges = slices.DeleteFunc(slices.Clone(r.Ranges), func(x query.Ranges) bool { return other(x.Field) })
	if r.Filters = query.WithoutOwn(r.Filters, field); r.Grouping != nil {
		r.Distinct = nil // it belongs to the groups
	}
	return r.counting()
}

// counting returns the request without hits and groups.
func (r Request) counting() Request {
	r.NoHits, r.Cursor, r.Sort, r.Numbered, r.Offset, r.ExactTotal, r.Grouping = true, "", nil, false, 0, false, nil
	return r
}

// fieldsMax is how many summaries a search can have.
const fieldsMax = 16

func (r Request) checkOwnFilters() error {
	if len(r.IgnoreOwnFilter) > fieldsMax {
		return fmt.Errorf("%w: ignore_own_filter names %d fields, at most %d are allowed", query.ErrBadQuery, len(r.IgnoreOwnFilter), fieldsMax)
	}
	if i := slices.IndexFunc(r.ByValue, func(name string) bool { return !slices.Contains(r.Facets, name) }); i >= 0 {
		return fmt.Errorf("%w: facets_by_value: facets does not have %.64q; add it there, or leave it out", query.ErrBadQuery, r.ByValue[i])
	}
	var unused []string
	for _, field := range r.IgnoreOwnFilter {
		if own := r.summariesOf(field); !own.HasSummaries() {
			unused = append(unused, fmt.Sprintf("%.64q", field))
		}
	}
	if len(unused) > 0 && r.Grouping != nil {
		return fmt.Errorf("%w: ignore_own_filter does not apply to groups; leave out %s, or its filter", query.ErrBadQuery, strings.Join(unused, ", "))
	}
	if len(unused) > 0 {
		return fmt.Errorf("%w: ignore_own_filter: facets, stats and ranges do not have %s; add it there, or leave it out", query.ErrBadQuery, strings.Join(unused, ", "))
	}
	return nil
}

// countsApart reports whether the summaries of a field need their own search, because they ignore a filter.
func (r Request) countsApart(field string) bool {
	return slices.ContainsFunc(r.IgnoreOwnFilter, func(name string) bool { return query.SameField(name, field) }) &&
		len(query.Leaves(query.WithoutOwn(r.Filters, field)...)) < len(query.Leaves(r.Filters...))
}

// forHits returns the request without the facets that are counted apart. It keeps too many, so that the engine refuses
// them.
func (r Request) forHits() Request {
	if r.Summaries() <= fieldsMax {
		r.Facets = slices.DeleteFunc(slices.Clone(r.Facets), r.countsApart)
	}
	return r
}

// ignoreOwnFilters completes the answer to forHits. It needs one more search for each field that is counted apart.
func (b *Box) ignoreOwnFilters(ctx context.Context, r Request, answer *Answer) error {
	for i, field := range r.Facets {
		if r.countsApart(field) {
			answer.Facets = slices.Insert(answer.Facets, i, query.Facet{Field: field})
		}
	}
	for i, field := range r.IgnoreOwnFilter {
		if !r.countsApart(field) || slices.ContainsFunc(r.IgnoreOwnFilter[:i], func(name string) bool { return query.SameField(name, field) }) {
			continue
		}
		own := r.summariesOf(field)
		wider, err := b.widen(ctx, own, answer)
		if err == nil {
			err = b.check(ctx, own, answer)
		}
		if err != nil {
			return err
		}
		answer.Approximate = answer.Approximate || wider.Approximate
		replace(answer.Facets, wider.Facets, func(f query.Facet) bool { return query.SameField(f.Field, field) })
		replace(answer.Stats, wider.Stats, func(s query.Stats) bool { return query.SameField(s.Field, field) })
		replace(answer.Ranges, wider.Ranges, func(c query.RangeCounts) bool { return query.SameField(c.Field, field) })
	}
	return nil
}

// widen answers a request with fewer filters by the step that has found an answer. So the counts of the chosen values
// stay those of the answer.
func (b *Box) widen(ctx context.Context, r Request, found *Answer) (*Answer, error) {
	if found.Matched != Hybrid {
		r.Share = 0 // the embedder has not answered
	}
	if r.Typed == nil {
		return b.find(ctx, r)
	}
	s := &steps{Box: b, Request: r, reading: found.input.Reading, corrected: true}
	if found.Matched != Hybrid {
		return s.allWords(ctx, "")
	}
	wider, _, err := s.mixedList(ctx)
	if err != nil {
		return nil, err
	}
	wider.entries, wider.nearest = append(wider.entries, found.list.entries...), append(wider.nearest, found.list.nearest...)
	slices.SortFunc(wider.entries, func(a, b query.Ranked) int { return strings.Compare(a.ID, b.ID) })
	wider.entries = slices.CompactFunc(wider.entries, func(a, b query.Ranked) bool { return a.ID == b.ID })
	return s.hybridPage(ctx, wider, cursor{})
}

// replace sets the chosen entries of a list to the given ones, in their order.
func replace[T any](list, by []T, chosen func(T) bool) {
	for i := range list {
		if chosen(list[i]) {
			list[i], by = by[0], by[1:]
		}
	}
}
