package postgres

import (
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// mappings has the entries of a view's search.mappings by path, without their properties.
type mappings map[string]map[string]any

func mappingsOf(options *views.SearchOptions) mappings {
	m := mappings{}
	if options != nil {
		m.add("", options.Mappings)
	}
	return m
}

// add enters the properties of an object. A later entry for the same path is laid over an earlier one.
func (m mappings) add(prefix string, properties map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(properties)) { // an object before its paths
		entry, ok := properties[name].(map[string]any)
		if !ok {
			continue
		}
		path := prefix + name
		if m[path] == nil {
			m[path] = map[string]any{}
		}
		maps.Copy(m[path], entry)
		delete(m[path], "properties")
		if below, ok := entry["properties"].(map[string]any); ok {
			m.add(path+".", below)
		}
	}
}

// fieldsBelow returns the fields that only mappings describe, in the objects of a JSON value.
func (m mappings) fieldsBelow(object string) (fields []views.Field) {
	for _, path := range slices.Sorted(maps.Keys(m)) {
		if isBelow(path, object) && !strings.Contains(path[len(object)+1:], ".") {
			fields = append(fields, views.Field{Path: path, Type: row.Type{Class: row.JSON}, Children: m.fieldsBelow(path)})
		}
	}
	return fields
}

// typeOf returns the type that a mapping or as: gives a field, by the names of Elasticsearch; "" for the default of a
// scalar or an object.
func (m mappings) typeOf(f *views.Field) string {
	if m[f.Path]["enabled"] == false {
		return asNone
	}
	if typ, ok := m[f.Path]["type"].(string); ok {
		return typ
	}
	t := f.Type.Element()
	if f.As == "" && t.Class == row.HStore {
		return asFlattened
	}
	return f.As
}
