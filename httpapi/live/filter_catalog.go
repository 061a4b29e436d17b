package live

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// field is a visible field without fields of its own.
type field struct {
	path      string
	class     row.Class // of one value
	typ       string    // in Elasticsearch, or "none"
	wordsOnly bool      // it is a text without an exact form
	contains  bool      // see views.View.Contains
	obstacle  string    // why a Filter cannot use it, and the fix; "" if it can

	sql     *sqlvalue.FieldSpec // see views.Field.SQL
	rounded bool                // see views.Field.Rounded
}

// catalog has the fields of a view by path.
type catalog map[string]*field

// object is a JSON object in the mapping of an index.
type object = map[string]any

const (
	fixSecondField = "add a second field with cel for the filter"
	// exactSuffix names the exact form of a text.
	exactSuffix = ".keyword"
)

func catalogOf(view *views.View, visible func(path string) bool) catalog {
	var own object
	if options := view.Search(); options != nil {
		own = options.Mappings
	}
	mapped := search.Properties(view.Fields(), own)
	c := catalog{}
	c.add(view.Fields(), mapped, search.Properties(view.Fields(), nil), "")
	c.refuseCopies(mapped)
	for _, path := range view.Contains() {
		c[path].contains = true
	}
	if visible != nil {
		maps.DeleteFunc(c, func(path string, _ *field) bool { return !visible(path) })
	}
	return c
}

// add enters the fields of an object. mapped has their mappings, and derived those without the view's search.mappings.
// obstacle is that of the object.
func (c catalog) add(fields []views.Field, mapped, derived object, obstacle string) {
	for i := range fields {
		f := &fields[i]
		m, d := child(mapped, f.Name), child(derived, f.Name)
		if len(f.Children) > 0 {
			c.add(f.Children, child(m, "properties"), child(d, "properties"), cmp.Or(obstacle, objectObstacle(f.Path, m)))
			continue
		}
		t := f.Type.Element()
		leaf := &field{path: f.Path, class: t.Class, typ: "none", obstacle: obstacle, sql: f.SQL, rounded: f.Rounded}
		if obstacle == "" && m["enabled"] != false {
			leaf.describe(m, d)
		}
		c[f.Path] = leaf
	}
}

func child(o object, name string) object {
	inner, _ := o[name].(object)
	return inner
}

func objectObstacle(path string, m object) string {
	switch typ := m["type"]; {
	case typ == "nested":
		return fmt.Sprintf("%q is a nested list; %s", path, fixSecondField)
	case typ != nil && typ != "object" || m["enabled"] == false:
		return fmt.Sprintf("the fields of %q are not indexed one by one; %s", path, fixSecondField)
	}
	return ""
}

// integerBits has the sizes of the integer types.
var integerBits = map[string]int{"byte": 8, "short": 16, "integer": 32, "long": 64}

// describe sets the type of a field, or its obstacle. m is its mapping, and derived the one without the view's own options.
func (f *field) describe(m, derived object) {
	f.typ = fmt.Sprint(cmp.Or(m["type"], any("object")))
	compared := m
	if f.typ == "text" {
		beside := child(m, "fields")
		compared = child(beside, "keyword")
		names := slices.Sorted(maps.Keys(beside))
		first := slices.IndexFunc(names, func(name string) bool { return child(beside, name)["type"] == "keyword" })
		f.wordsOnly = first < 0 || names[first] != "keyword"
	}
	switch option := inexactOption(compared, derived); {
	case !converts(f.class, f.typ):
		f.obstacle = fmt.Sprintf("the engines compare its values as %s in different ways; give it another type with \"as\", or %s", f.typ, fixSecondField)
	case slices.Contains(compoundClasses, f.class):
		f.obstacle = "it can be a list or an object, which the engines index in different ways; compute a text, number or boolean with cel, such as string(…)"
	case m["index"] == false || m["doc_values"] == false:
		f.obstacle = "it is not indexed for filters; give it a type with \"as\", or " + fixSecondField
	case option != "":
		f.obstacle = fmt.Sprintf("of %s in its mapping; remove that, or %s", option, fixSecondField)
	case f.typ == "date" && m["format"] == nil:
		f.obstacle = "its mapping replaces the formats of dates; write \"as: date\" instead"
	}
}

// compoundClasses are the classes whose JSON may not be a scalar. Of a list, Postgres indexes only the last element.
var compoundClasses = []row.Class{row.JSON, row.Point, row.Vector, row.HStore, row.Geometry}

// converts reports whether all engines read the values of a class as a type in the same way.
func converts(class row.Class, typ string) bool {
	switch typ {
	case "text", "keyword":
		return true
	case "boolean":
		return class == row.Bool
	case "double":
		return class == row.Int || class == row.Float || class == row.Numeric || class == row.Money
	case "date":
		return class == row.Date || class == row.Timestamp || class == row.TimestampTZ
	}
	return integerBits[typ] > 0 && class == row.Int
}

// neutralOptions are the keys of a mapping that a Filter applies, or that do not change what a filter finds.
var neutralOptions = []string{
	"type", "ignore_above", "ignore_malformed", "fields", "copy_to", "store", "meta", "eager_global_ordinals", "similarity", "norms",
}

// inexactOption returns an option of a mapping that changes how Elasticsearch compares values, or "".
func inexactOption(m, derived object) string {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		format, isText := m[key].(string)
		switch {
		case slices.Contains(neutralOptions, key):
		case (key == "index" || key == "doc_values") && m[key] == true:
		case key == "format" && isText && derived[key] == format:
		default:
			return key
		}
	}
	return ""
}

// refuseCopies gives an obstacle to the fields into which Elasticsearch copies the values of others.
func (c catalog) refuseCopies(mapped object) {
	for name := range mapped {
		m := child(mapped, name)
		targets, isList := m["copy_to"].([]any)
		if !isList && m["copy_to"] != nil {
			targets = []any{m["copy_to"]}
		}
		for _, target := range targets {
			if f := c[fmt.Sprint(target)]; f != nil {
				f.obstacle = "copy_to adds values to it; " + fixSecondField
			}
		}
		c.refuseCopies(child(m, "properties"))
	}
}

// find returns the field that a filter names, or nil.
func (c catalog) find(path string) *field {
	if f := c[path]; f != nil {
		return f
	}
	if f := c[strings.TrimSuffix(path, exactSuffix)]; f != nil && f.typ == "text" && !f.wordsOnly {
		return f
	}
	return nil
}

// refusal returns why a Filter cannot have a condition that a search may accept, and the fix. It returns "" for a
// condition that only package query has to check.
func (c catalog) refusal(of query.Filter) string {
	f := c.find(of.Field)
	switch {
	case f != nil && f.obstacle == "" && of.Op == query.Exists && strings.Contains(f.path, "*"):
		return "Elasticsearch reads * in its name as a pattern; rename the field"
	case f != nil:
		return f.obstacle
	case of.Field == "_ignored":
		return "documents do not have it; use a search"
	}
	for at := strings.LastIndexByte(of.Field, '.'); at > 0; at = strings.LastIndexByte(of.Field[:at], '.') {
		if whole := c[of.Field[:at]]; whole != nil {
			return fmt.Sprintf("it is a part of the field %q; name that field, or %s", whole.path, fixSecondField)
		}
	}
	return ""
}

// searchFields returns the fields by which package query checks names, operators and values.
func (c catalog) searchFields(engine Engine) *query.Catalog {
	list := make([]query.FieldType, 0, len(c))
	for _, f := range c {
		typ := f.typ
		if f.obstacle != "" {
			typ = "none"
		}
		list = append(list, query.FieldType{Path: f.path, Type: typ, NoValues: f.wordsOnly, SQL: f.sql})
	}
	fields := query.CatalogOf(list)
	for path, f := range c {
		if known := fields.Fields[path]; known != nil {
			known.Rounded, known.Contains = f.rounded && engine == Elasticsearch, f.contains
		}
	}
	return fields
}
