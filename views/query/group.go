package query

import (
	"slices"
	"strings"
)

// IsGroup reports whether the filter has Alternatives in place of values.
func (f Filter) IsGroup() bool { return f.Op == Group || f.Op == Element }

// Leaves returns the conditions on single fields, also those in groups, in the order of the expression.
func Leaves(filters ...Filter) (leaves []Filter) {
	for _, f := range filters {
		if f.IsGroup() {
			leaves = append(leaves, Leaves(slices.Concat(f.Alternatives...)...)...)
		} else {
			leaves = append(leaves, f)
		}
	}
	return leaves
}

// MapLeaves returns a copy of filters in which change has replaced each of Leaves, in their order.
func MapLeaves(filters []Filter, change func(Filter) Filter) []Filter {
	filters = slices.Clone(filters)
	for i, f := range filters {
		if !f.IsGroup() {
			filters[i] = change(f)
			continue
		}
		filters[i].Alternatives = make([][]Filter, len(f.Alternatives))
		for j, all := range f.Alternatives {
			filters[i].Alternatives[j] = MapLeaves(all, change)
		}
	}
	return filters
}

// ungrouped returns a copy of filters without the parentheses that have neither "|" nor a minus.
func ungrouped(filters []Filter) (all []Filter) {
	for _, f := range filters {
		if f.Op == Group && !f.Not && len(f.Alternatives) == 1 {
			all = append(all, ungrouped(f.Alternatives[0])...)
		} else {
			all = append(all, f)
		}
	}
	return all
}

// writeGroup writes a group without its minus. prefix is the beginning of paths that braces around it stand for.
func (f Filter) writeGroup(b *strings.Builder, prefix string) {
	brackets := "()"
	if f.Op == Element {
		writeWord(b, strings.TrimPrefix(f.Field, prefix), filterPathSpecials)
		brackets, prefix = "{}", f.Field+"."
	}
	b.WriteByte(brackets[0])
	for i, all := range f.Alternatives {
		if i > 0 {
			b.WriteString(" | ")
		}
		for j, inner := range all {
			if j > 0 {
				b.WriteByte(' ')
			}
			inner.write(b, prefix)
		}
	}
	b.WriteByte(brackets[1])
}
