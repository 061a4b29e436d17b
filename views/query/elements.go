package query

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
)

// Conditions on a nested list that stand side by side must hold for one element, as if they had braces. This excludes
// negated conditions, and groups that have anything but such conditions on that list.
//
// Facets, ranges and sorts see the elements that meet the last braces of their list, or else these implied braces. So a
// count is the total of the search that has the counted value as one more condition in that place.

// sharedList returns the nested list whose implied braces include the filter, or "".
func (f *PlannedFilter) sharedList() (list string) {
	switch {
	case f.Not || f.Op == Element:
		return ""
	case f.Op != Group:
		return f.On.Nest
	}
	for i, inner := range slices.Concat(f.Planned...) {
		next := inner.sharedList()
		if i > 0 && next != list {
			return ""
		}
		list = next
	}
	return list
}

// impliedBraces returns those of filters that one element of a list must meet, as a group.
func impliedBraces(filters []PlannedFilter, list string) PlannedFilter {
	shared := slices.DeleteFunc(slices.Clone(filters), func(f PlannedFilter) bool { return f.sharedList() != list })
	return PlannedFilter{Op: Element, Field: list, Planned: [][]PlannedFilter{shared}}
}

// Conditions returns Filters with the implied braces around several conditions. So an engine can translate each filter
// by itself.
func (p *Plan) Conditions() []PlannedFilter { return withImpliedBraces(p.Filters) }

func withImpliedBraces(filters []PlannedFilter) (all []PlannedFilter) {
	seen := map[string]bool{}
	for _, f := range filters {
		list := f.sharedList()
		if seen[list] {
			continue
		}
		if list != "" {
			seen[list] = true
			if braces := impliedBraces(filters, list); len(braces.Planned[0]) > 1 {
				f = braces
			}
		}
		if f.Op == Group {
			f.Planned = slices.Clone(f.Planned)
			for i, inner := range f.Planned {
				f.Planned[i] = withImpliedBraces(inner)
			}
		}
		all = append(all, f)
	}
	return all
}

// Selection returns the braces that select the elements of a nested list for facets, ranges and sorts. It returns nil if
// all elements count, or if list is "".
func (p *Plan) Selection(list string) *PlannedFilter {
	if list == "" {
		return nil
	}
	braces := impliedBraces(p.Filters, list)
	for _, f := range p.Filters {
		if f.Op == Element && !f.Not && f.Field == list {
			braces = f
		}
	}
	if len(PlannedLeaves(braces)) == 0 {
		return nil
	}
	return &braces
}

// Matching returns the Selection of the list of Query.OnlyMatching, and of each nested list inside it. An element stays
// if it meets the first, and has an element that meets each of the others.
func (p *Plan) Matching() (all []PlannedFilter) {
	for _, f := range PlannedLeaves(p.Filters...) {
		list := f.On.Nest
		if !strings.HasPrefix(list+".", p.Query.OnlyMatching+".") || slices.ContainsFunc(all, func(b PlannedFilter) bool { return b.Field == list }) {
			continue
		}
		if braces := p.Selection(list); braces != nil {
			all = append(all, *braces)
		}
	}
	return all
}

// checkOnlyMatching returns the problems of Query.OnlyMatching.
func (p *Plan) checkOnlyMatching() []string {
	list, known, inner := p.Query.OnlyMatching, false, false
	if list == "" {
		return nil
	}
	for _, f := range p.Fields.Fields {
		known, inner = known || f.Nest == list, inner || f.Nest != "" && strings.HasPrefix(list, f.Nest+".")
	}
	if !known || inner {
		return []string{fmt.Sprintf("only_matching: %.64q is not a nested list, or is inside another one; name a list that has as: nested", list)}
	}
	return nil
}

// KeepElements removes the objects of a list from the document, except those whose position is in each of the sets.
func (h *Hit) KeepElements(list string, sets [][]int) {
	var cut []byte
	copied, at := 0, 0
	jsonscan.NewPaths([]string{list}).Members(h.Source, func(_ int, value []byte, end int) {
		s := jsonscan.New(value)
		if s.Peek() != '[' {
			return
		}
		var kept [][]byte
		for s.Enter(); s.More(); {
			if element := s.Value(); element[0] == '{' {
				if !slices.ContainsFunc(sets, func(positions []int) bool { return !slices.Contains(positions, at) }) {
					kept = append(kept, element)
				}
				at++
			}
		}
		cut, copied = fmt.Appendf(cut, "%s[%s]", h.Source[copied:end-len(value)], bytes.Join(kept, []byte(","))), end
	})
	h.Source = append(cut, h.Source[copied:]...)
}

// SameField reports whether two names have the same values. A text has its exact value beside it.
func SameField(a, b string) bool {
	return strings.TrimSuffix(a, ".keyword") == strings.TrimSuffix(b, ".keyword")
}

// WithoutOwn returns filters without the conditions and groups that name only one field. It also removes them from the
// braces of Plan.Selection. Those stay even if they become empty, so that no other braces take their place.
func WithoutOwn(filters []Filter, field string) (kept []Filter) {
	filters = ungrouped(filters)
	selection, longest := -1, 0
	for i, f := range filters {
		if f.Op == Element && !f.Not && strings.HasPrefix(field, f.Field+".") && len(f.Field) >= longest {
			selection, longest = i, len(f.Field)
		}
	}
	for i, f := range filters {
		if i == selection && len(f.Alternatives) == 1 {
			f.Alternatives = [][]Filter{WithoutOwn(f.Alternatives[0], field)}
		}
		switch {
		case slices.ContainsFunc(Leaves(f), func(leaf Filter) bool { return !SameField(leaf.Field, field) }):
			kept = append(kept, f)
		case i == selection:
			f.Alternatives = [][]Filter{nil}
			kept = append(kept, f)
		}
	}
	return kept
}
