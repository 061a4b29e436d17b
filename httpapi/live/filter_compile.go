package live

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Engine is the kind of sink that answers the searches of a view.
type Engine uint8

// The engines. Elasticsearch includes OpenSearch.
const (
	Postgres Engine = iota
	Elasticsearch
)

// CompileFilter returns the Filter that selects what a search with the same filters finds in an engine.
//
// visible reports whether the caller may see a field; nil shows all. A hidden field gets the error of an unknown one.
// The error names all problems, and wraps query.ErrBadQuery.
func CompileFilter(view *views.View, engine Engine, filters []query.Filter, visible func(path string) bool) (*Filter, error) {
	fields := catalogOf(view, visible)
	var problems []string
	var accepted []query.Filter
	for _, f := range query.ChooseReading(filters, func(path string) bool { return fields.find(path) != nil }) {
		before := len(problems)
		for _, leaf := range query.Leaves(f) {
			if reason := fields.refusal(leaf); reason != "" {
				problems = append(problems, fmt.Sprintf("filter: a live query cannot use %q, because %s", leaf.Field, reason))
			}
		}
		if len(problems) == before {
			accepted = append(accepted, f)
		}
	}
	checked, err := fields.searchFields(engine).Plan(query.Query{Filters: accepted})
	if err != nil {
		return nil, withProblems(err, problems)
	}
	compiled := &Filter{}
	if problems = append(problems, compiled.addAll(fields, engine, checked.Filters)...); len(problems) > 0 {
		return nil, withProblems(nil, problems)
	}
	return compiled, nil
}

// withProblems adds problems to an error of package query. It returns nil if it gets neither.
func withProblems(err error, problems []string) error {
	switch {
	case len(problems) == 0:
		return err
	case err == nil:
		return fmt.Errorf("%w: %s", query.ErrBadQuery, strings.Join(problems, "; "))
	}
	return fmt.Errorf("%w; %s", err, strings.Join(problems, "; "))
}

// addAll appends checked filters, and returns their problems. They have no braces, because no field is in a nested list.
func (f *Filter) addAll(fields catalog, engine Engine, filters []query.PlannedFilter) (problems []string) {
	for _, planned := range filters {
		if planned.IsGroup() {
			group := condition{not: planned.Not}
			for _, all := range planned.Planned {
				alternative := &Filter{} // its equalities do not hold for every match
				problems = append(problems, alternative.addAll(fields, engine, all)...)
				group.alternatives = append(group.alternatives, alternative)
			}
			f.conditions = append(f.conditions, group)
		} else if err := f.add(fields.find(planned.Field), engine, planned); err != nil {
			problems = append(problems, fmt.Sprintf("filter: %q: %v", planned.Field, err))
		}
	}
	return problems
}

// add appends a condition that package query has checked.
func (f *Filter) add(of *field, engine Engine, planned query.PlannedFilter) (err error) {
	c := planned.Filter
	if planned.Keys != nil {
		f.conditions = append(f.conditions, condition{path: of.path, not: c.Not, test: keyTest(planned)})
		return nil
	}
	var passes test
	switch of.typ {
	case "text", "keyword", "boolean":
		passes, err = textTest(engine, c)
	case "double":
		passes, err = numberTest(of, engine, c)
	case "date":
		passes, err = timeTest(engine, c)
	default:
		passes, err = integerTest(of, c)
	}
	if err != nil {
		return err
	}
	f.conditions = append(f.conditions, condition{path: of.path, not: c.Not, test: passes})
	if c.Op != query.In || c.Not || of.typ == "double" || of.typ == "date" {
		return nil
	}
	values := slices.Clone(c.Values)
	for i, value := range values {
		if n, err := strconv.ParseInt(value, 10, 64); err == nil && integerBits[of.typ] > 0 {
			values[i] = strconv.FormatInt(n, 10) // +07 is 7
		}
	}
	f.addEquality(of.path, values)
	return nil
}

// ordered returns the test of an operator on values that have an order. read reports false for a value that the engine
// does not index.
func ordered[T any](op query.Op, bounds []T, read func([]byte) (T, bool), compare func(a, b T) int) test {
	slices.SortFunc(bounds, compare)
	return func(text []byte) bool {
		value, ok := read(text)
		if !ok || op == query.Exists {
			return ok
		}
		if op == query.In {
			_, found := slices.BinarySearchFunc(bounds, value, compare)
			return found
		}
		return satisfies(op, compare(value, bounds[0]))
	}
}

// satisfies reports whether the order of a value and a bound is the one that an operator asks for.
func satisfies(op query.Op, order int) bool {
	switch op {
	case query.Gt:
		return order > 0
	case query.Gte:
		return order >= 0
	case query.Lt:
		return order < 0
	case query.Lte:
		return order <= 0
	}
	return order == 0
}
