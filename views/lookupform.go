package views

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/expr/sqlvalue"
	"github.com/lanternist/lanternist/row"
)

// Lookup is a declared way to find documents in the cache by the value of one or more fields.
//
// A generation keeps the form of the lookup that it was built with. There are up to three: by text, by the equal values
// of citext and numeric, and by the equal values of all types.
type Lookup struct {
	Fields []string // paths of document fields, or columns of the root table

	types      []*row.Type         // of the fields; nil if equal values of all fields have the same text
	equalities []sqlvalue.Equality // of types
	byText     bool                // texts are compared as they are
	narrow     bool                // only citext and numeric are compared by value
}

// lookupRule begins the dependencies of a view that the earlier forms of its lookups do not have.
const lookupRule = "lookup by value "

// setTypes makes the lookup find the equal values of its fields' types.
func (l *Lookup) setTypes(types []*row.Type, sqlValues bool) {
	equalities := make([]sqlvalue.Equality, len(types))
	for i, t := range types {
		equalities[i] = lookupEquality(t, sqlValues)
	}
	if slices.ContainsFunc(equalities, func(e sqlvalue.Equality) bool { return e != sqlvalue.Same }) {
		l.types, l.equalities = types, equalities
	}
}

// lookupEquality returns the equality of a field in a lookup. It is that of texts if the type has none here.
func lookupEquality(t *row.Type, sqlValues bool) sqlvalue.Equality {
	equality, err := sqlvalue.EqualityOf(t)
	switch {
	case err != nil: // checkLookupType reports it
		return sqlvalue.Same
	case equality == sqlvalue.Trimmed && t.Mod >= 4: // readers pad the value
		return sqlvalue.Same
	case t.Class == row.Float && !sqlValues: // -0 alone is no reason to build such a view again
		return sqlvalue.Same
	}
	return equality
}

// isNarrow reports whether the narrow form of a lookup compares a type by value.
func isNarrow(t *row.Type) bool {
	return t.Class == row.Numeric || sqlvalue.IsCaseless(t) && t.Base == ""
}

// equality returns the equality of the i-th field in this form of the lookup.
func (l Lookup) equality(i int) sqlvalue.Equality {
	if l.byText || !l.hasForms() || l.narrow && !isNarrow(l.types[i]) {
		return sqlvalue.Same
	}
	return l.equalities[i]
}

func (l Lookup) hasForms() bool { return l.types != nil }

// byValue reports whether the lookup finds equal values that have different texts.
func (l Lookup) byValue() bool { return l.Name() != strings.Join(l.Fields, "+") }

// ComparesText reports whether the lookup finds only the same text in its i-th field, and not other texts of the value.
func (l Lookup) ComparesText(i int) bool { return l.equality(i) == sqlvalue.Same }

// Name returns the fields joined with "+", as in "customer_id" or "status+country". It ends in "~" or "~~" if the lookup
// finds equal values that have different texts. Sinks store a lookup under its name, so each form has its own.
func (l Lookup) Name() string {
	name, mark := strings.Join(l.Fields, "+"), ""
	for i, t := range l.types {
		switch {
		case l.ComparesText(i):
		case !isNarrow(t):
			return name + "~~"
		default:
			mark = "~"
		}
	}
	return name + mark
}

// Value returns the lookup value for the given field values, as in Document.Lookups: the text itself for one field,
// else the parts joined like those of an ID. It returns "" if a part is "".
func (l Lookup) Value(parts ...string) string {
	if slices.Contains(parts, "") {
		return ""
	}
	if l.hasForms() {
		parts = slices.Clone(parts)
		for i := range l.types {
			parts[i] = cmp.Or(string(l.equality(i).Append(nil, []byte(parts[i]))), " ") // "" would be null
		}
	}
	return joinParts(parts)
}

// Others returns the other forms of the lookup, the newest first.
func (l Lookup) Others() (others []Lookup) {
	if !l.hasForms() {
		return nil
	}
	names := []string{l.Name()}
	for _, other := range []Lookup{l.inForm(false, false), l.inForm(false, true), l.inForm(true, false)} {
		if name := other.Name(); !slices.Contains(names, name) {
			names, others = append(names, name), append(others, other)
		}
	}
	return others
}

// Other returns the first form that Others lists. If the lookup has only one form, Other returns l and false.
func (l Lookup) Other() (Lookup, bool) {
	if others := l.Others(); len(others) > 0 {
		return others[0], true
	}
	return l, false
}

func (l Lookup) inForm(byText, narrow bool) Lookup {
	l.byText, l.narrow = byText, narrow
	return l
}

// WithEarlierLookups returns the view with the lookups that an earlier version has built a generation with. hash is that
// of the generation. It returns nil if no earlier form of the lookups gives this hash.
func (v *View) WithEarlierLookups(hash string) *View {
	if v.cache == nil || !slices.ContainsFunc(v.cache.Lookups, Lookup.hasForms) {
		return nil
	}
	narrow := v.withNarrowLookups()
	for _, earlier := range []*View{narrow, narrow.LookupsByText()} {
		if earlier != nil && earlier.hash == hash {
			return earlier
		}
	}
	return nil
}

// withNarrowLookups returns a copy of the view whose lookups have the narrow form.
func (v *View) withNarrowLookups() *View {
	cache, other := *v.cache, *v
	cache.Lookups, other.lookups, other.cache = slices.Clone(cache.Lookups), slices.Clone(v.lookups), &cache
	for i := range cache.Lookups {
		cache.Lookups[i].narrow, other.lookups[i].lookup.narrow = true, true
	}
	other.dependencies = slices.DeleteFunc(slices.Clone(v.dependencies), func(rule string) bool {
		return strings.HasPrefix(rule, lookupRule)
	})
	if v.union != nil {
		other.branches = nil
		for _, b := range v.branches {
			other.branches = append(other.branches, &branch{name: b.name, view: b.view.withNarrowLookups()})
		}
		other.union = newUnion(v.name, other.branches)
		other.setRoots(other.union)
	}
	other.hash, other.binding, other.outline = hashOf(&other, v.def), bindingOf(&other), outlineOf(&other, v.def)
	return &other
}
