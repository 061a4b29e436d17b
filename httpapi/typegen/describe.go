package typegen

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/views"
)

// Describe returns what a rule shows of a view. With a nil rule, it describes the whole view.
func Describe(view *views.View, rule *views.Rule) View {
	shown := views.Rule{AllRows: true, AllFields: true, History: true}
	if rule != nil {
		shown.AllFields, shown.Fields, shown.History = rule.AllFields, rule.Fields, rule.History
	}
	grant, _ := rules.New([]views.Rule{shown}).Grant(view, nil) // a rule without conditions always applies
	v := View{
		Name: view.Name(), Fields: fieldsOf(view, grant.Fields(view.Fields())), History: shown.History,
		Searched: view.Search() != nil || view.Postgres() != nil,
	}
	v.Lookups = lookupsOf(view, func(path string) bool { return rule == nil || hasPath(v.Fields, path) })
	if v.Searched {
		v.Search = searchFieldsOf(view, grant)
	}
	if options := view.Search(); options != nil && rule == nil {
		v.Dynamic = options.Dynamic == "true" || options.Dynamic == "runtime"
	}
	return v
}

func fieldsOf(view *views.View, fields []views.Field) []Field {
	list := make([]Field, len(fields))
	for i := range fields {
		f, traits := &fields[i], view.Traits(fields[i].Path)
		t := valueType(&f.Type, traits)
		if len(f.Children) > 0 {
			t = Type{Kind: Object, Fields: fieldsOf(view, f.Children)}
		}
		switch {
		case f.Many && traits.Nested:
			t = arrayOf(t)
		case f.Many:
			elem := orNull(t, traits.NullElements)
			t = Type{Kind: List, Elem: &elem}
		}
		list[i] = Field{Name: f.Name, Type: orNull(t, traits.Null), Optional: traits.Optional}
	}
	return list
}

func orNull(t Type, null bool) Type {
	t.Null = null && t.Kind != JSON
	return t
}

// arrayOf returns the type of arrays with any number of dimensions. An array of arrays is such an array already.
func arrayOf(elem Type) Type {
	if elem.Kind == Array {
		return elem
	}
	return Type{Kind: Array, Elem: &elem}
}

// classKinds has the classes whose kind depends on nothing else. Those that are missing are strings.
var classKinds = map[row.Class]Kind{
	row.Bool: Bool, row.Money: Money, row.JSON: JSON, row.Point: Point, row.Vector: Vector, row.HStore: HStore, row.Geometry: Geometry,
}

var classTimes = map[row.Class]string{row.Date: "date", row.Timestamp: "datetime", row.TimestampTZ: "datetime"}

// valueType returns the type of what row.AppendJSON, or an expression, writes for a column type.
func valueType(t *row.Type, traits views.Traits) Type {
	switch {
	case t.Class == row.Array && t.Elem == nil:
		return Type{Kind: JSON}
	case t.Class == row.Array:
		return arrayOf(valueType(t.Elem, traits))
	case t.Class == row.Int && (traits.Count || t.Name == "smallint" || t.Name == "integer" || t.Name == "oid"):
		return Type{Kind: Int}
	case t.Class == row.Int:
		return Type{Kind: BigInt}
	case t.Class == row.Float && !traits.Computed:
		return Type{Kind: Float}
	case t.Class == row.Numeric && isShort(t.Mod):
		return Type{Kind: ShortDecimal}
	case t.Class == row.Float || t.Class == row.Numeric:
		return Type{Kind: Decimal}
	}
	return Type{Kind: classKinds[t.Class], Time: classTimes[t.Class]}
}

// exactDigits is the number of decimal digits that a double always keeps.
const exactDigits = 15

// isShort reports whether the modifier of a numeric limits both its precision and its scale to exactDigits. A negative
// scale is stored as a large one.
func isShort(mod int32) bool {
	precision, scale := (mod-4)>>16, (mod-4)&0x7ff
	return mod >= 4 && precision <= exactDigits && scale <= exactDigits
}

// lookupsOf returns the lookups that have only usable fields.
func lookupsOf(view *views.View, usable func(path string) bool) (lookups [][]Parameter) {
	if view.Cache() == nil {
		return nil
	}
	for _, l := range view.Cache().Lookups {
		if slices.ContainsFunc(l.Fields, func(path string) bool { return !usable(path) }) {
			continue
		}
		parameters := make([]Parameter, len(l.Fields))
		for i, path := range l.Fields {
			parameters[i] = Parameter{Name: path, Kind: valueType(view.LookupType(path), view.Traits(path)).Kind}
		}
		lookups = append(lookups, parameters)
	}
	return lookups
}

// hasPath reports whether a path leads through single objects to a field.
func hasPath(fields []Field, path string) bool {
	name, tail, nested := strings.Cut(path, ".")
	i := slices.IndexFunc(fields, func(f Field) bool { return f.Name == name })
	return i >= 0 && (!nested || hasPath(fields[i].Type.Fields, tail))
}

// searchKinds has the kinds by the types of search.MappedFields.
var searchKinds = map[string]SearchKind{
	"keyword": SearchText, "ip": SearchText, "flattened": SearchText, "long": SearchNumber, "double": SearchNumber,
	"boolean": SearchBoolean, "date": SearchDate, "": SearchAny,
}

// searchFieldsOf returns the visible paths of the mapping. It omits the keyword beside a text, because a query uses that
// keyword when it names the text.
func searchFieldsOf(view *views.View, grant *rules.Grant) (list []SearchField) {
	exact := map[string]bool{}
	for _, f := range search.MappedFields(view) { // a text precedes its keyword
		exact[f.Path] = !f.NoValues
		if text, beside := strings.CutSuffix(f.Path, ".keyword"); beside && exact[text] || !grant.Visible(f.Path) {
			continue
		}
		list = append(list, SearchField{Path: f.Path, Kind: searchKinds[f.Type], Exact: !f.NoValues, Open: f.Type == "flattened"})
	}
	return list
}
