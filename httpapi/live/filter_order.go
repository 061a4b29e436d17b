package live

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Order computes the place of a document in the result of a sorted search. It is immutable.
type Order struct{ fields []sortField }

type sortField struct {
	path       string
	descending bool
	encode     encoder
}

// CompileOrder returns the Order of a search in an engine. sorts must not be empty. visible and the error are as in
// Compile.
func CompileOrder(view *views.View, engine Engine, sorts []query.Sort, visible func(path string) bool) (*Order, error) {
	fields := catalogOf(view, visible)
	var problems []string
	var accepted []query.Sort
	for _, s := range sorts {
		if reason := fields.sortRefusal(s.Field); reason != "" {
			problems = append(problems, fmt.Sprintf("sort: a live query cannot use %q, because %s", s.Field, reason))
		} else {
			accepted = append(accepted, s)
		}
	}
	if engine == Elasticsearch && !fields.storesIDs(view) {
		problems = append(problems, fields.tieProblems(view, sorts)...)
	}
	checked, err := fields.searchFields(engine).Plan(query.Query{Sort: accepted})
	if err := withProblems(err, problems); err != nil {
		return nil, err
	}
	o := &Order{}
	for _, s := range checked.Sorts {
		f := fields.find(s.Field)
		o.fields = append(o.fields, sortField{f.path, s.Descending, encoderOf(f, engine, s)})
	}
	return o, nil
}

// sortRefusal is refusal for the field of a sort.
func (c catalog) sortRefusal(name string) string {
	if name == query.ScoreField || name == query.DistanceField && c.find(name) == nil {
		return "documents do not have it; sort by a field"
	}
	reason := c.refusal(query.Filter{Field: name})
	return strings.NewReplacer("for the filter", "for the sort", "for filters", "for sorts").Replace(reason)
}

// storesIDs reports whether the view's index in Elasticsearch has the ids in a form that it can sort by.
func (c catalog) storesIDs(view *views.View) bool {
	if view.Prepared() || view.Text() != nil {
		return true
	}
	for _, f := range c {
		if f.sql != nil && f.obstacle == "" && f.typ != "none" && !f.wordsOnly {
			if comparer := f.sql.Comparer(); comparer.HasKeys() || comparer.IsEnum() {
				return true
			}
		}
	}
	return false
}

// tieProblems returns a problem unless the sort has all fields of the id, so that no two documents are equal in it.
func (c catalog) tieProblems(view *views.View, sorts []query.Sort) []string {
	const (
		problem = "sort: Elasticsearch has no fixed order for this view's documents with equal values; "
		prepare = `add "access: prepared" to the view, so that their ids decide`
	)
	unique := view.IDFields().Names
	inexact := func(path string) bool {
		f := c[path]
		return f == nil || f.obstacle != "" || f.wordsOnly || f.typ == "none" || f.typ == "double" || f.typ == "date"
	}
	if len(unique) == 0 || slices.ContainsFunc(unique, inexact) {
		return []string{problem + prepare}
	}
	missing := slices.DeleteFunc(slices.Clone(unique), func(path string) bool {
		return slices.ContainsFunc(sorts, func(s query.Sort) bool { return c.find(s.Field) == c[path] })
	})
	if len(missing) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%send the sort with %q, or %s", problem, strings.Join(missing, ","), prepare)}
}

// Each field begins with one of these bytes in a key. So documents without a value come last in both directions.
const (
	hasValue byte = iota
	noValue
)

// Key returns a text whose bytes have the order of the search. A list counts with the value that comes first. The id
// orders equal documents, in the direction of the first field.
func (o *Order) Key(id string, document []byte) string {
	key := make([]byte, 0, 64)
	for _, f := range o.fields {
		start := len(key)
		key = append(key, noValue)
		EachValue(document, f.path, func(value []byte) {
			end := len(key)
			both, ok := f.encode(append(key, hasValue), value)
			if !ok {
				return
			}
			if invertIf(f.descending, both[end+1:]); bytes.Compare(both[end:], both[start:end]) < 0 {
				key = append(both[:start], both[end:]...)
			}
		})
	}
	start := len(key)
	key = appendText(key, []byte(id))
	invertIf(o.fields[0].descending, key[start:])
	return string(key)
}
