package query

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Outside groups, paths and values may have brackets without quotes. So "(a:1 b:2)" also has a plain reading, with the
// field "(a" and the value "2)". That reading applies if the view has such a field. The parser does not know the view,
// so it leaves the choice to ChooseReading.

// bracketedName matches a path that closes a bracket before its operator, such as "(net)". It cannot begin a group.
var bracketedName = regexp.MustCompile(`^[^\s:<>="]*[)}][^\s:<>="]*\s*[:<>=]`)

// plainReading returns the conditions of an expression in which no bracket begins a group; nil if it is invalid.
func plainReading(expression string) []Filter {
	p := filterParser{text: expression, plain: true}
	if filters, err := p.expression(); err == nil {
		return filters
	}
	return nil
}

// plainOrError returns the plain reading of an expression with an invalid group, or else the mistake in the group.
func plainOrError(expression string, mistake error) ([]Filter, error) {
	filters := plainReading(expression)
	if filters == nil {
		return nil, fmt.Errorf("%w: filter: %w", ErrBadQuery, mistake)
	}
	for i, f := range filters {
		if strings.HasPrefix(f.Field, "(") || strings.Contains(f.Field, "{") {
			filters[i].mistake = mistake
		}
	}
	return filters, nil
}

// ChooseReading replaces each group by its plain reading if that begins with a field. Catalog.Plan does this, too.
func ChooseReading(filters []Filter, isField func(path string) bool) (chosen []Filter) {
	for _, f := range filters {
		if f.plain != nil && isField(f.plain[0].Field) {
			chosen = append(chosen, f.plain...)
		} else {
			chosen = append(chosen, f)
		}
	}
	return chosen
}

// JoinFilters returns an expression that holds if all of several do. A bracket that one of them leaves open is quoted,
// so that no group reaches into the next.
func JoinFilters(expressions []string) string {
	var parts []string
	for i, expression := range expressions {
		filters, err := ParseFilters(expression)
		if err != nil || i == len(expressions)-1 || !slices.ContainsFunc(filters, func(f Filter) bool { return f.mistake != nil }) {
			parts = append(parts, expression)
			continue
		}
		for _, f := range filters {
			parts = append(parts, f.String())
		}
	}
	return strings.Join(parts, " ")
}
