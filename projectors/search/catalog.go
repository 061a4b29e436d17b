package search

import (
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// newCatalog returns the fields of a mapping that readers can use.
func newCatalog(props properties, dynamic bool) *query.Catalog {
	index := query.NewIndex()
	index.Dynamic = dynamic
	addFields(&index, "", query.Nesting{}, props)
	return query.NewCatalog(index)
}

// markLists sets Field.Many. inList reports that the fields belong to an object in a list.
func markLists(index *query.Index, fields []views.Field, inList bool) {
	for i := range fields {
		described := &fields[i]
		many := inList || described.Many
		if f := index.Fields[described.Path]; f != nil { // an array of two numbers is one place
			f.Many = many || described.Type.Class == row.Array && !(f.Point && holdsNumbers(&described.Type))
			f.DateOnly = f.Kind == query.KindDate && described.Type.Element().Class == row.Date
		}
		markLists(index, described.Children, many)
	}
}

func holdsNumbers(array *row.Type) bool {
	return array.Elem != nil && (array.Elem.Class == row.Float || array.Elem.Class == row.Numeric)
}

// addFields enters the fields of an object.
func addFields(index *query.Index, prefix string, at query.Nesting, props properties) {
	for name, value := range props {
		m, ok := value.(map[string]any)
		if !ok || (prefix == "" && name == checkpointField) {
			continue
		}
		path := prefix + name
		typ, _ := m["type"].(string)
		_, hasBelow := m["properties"].(map[string]any)
		switch {
		case m["enabled"] == false:
			index.Objects[path] = true
		case typ == "nested":
			index.Objects[path] = true
			addObject(index, path, query.Nesting{Nest: path, Apart: m["include_in_root"] != true}, m)
		case typ == "object" || hasBelow:
			index.Objects[path] = true
			addObject(index, path, at, m)
		default:
			addLeaf(index, path, typ, at, m)
		}
	}
}

// addObject enters the fields of the object with the mapping m.
func addObject(index *query.Index, path string, at query.Nesting, m map[string]any) {
	if dynamic := m["dynamic"]; dynamic == true || dynamic == "true" || dynamic == "runtime" {
		index.Growing = append(index.Growing, &query.Field{Path: path, Nesting: at})
	}
	below, _ := m["properties"].(map[string]any)
	addFields(index, path+".", at, below)
}

// addLeaf enters one field and the fields beside it.
func addLeaf(index *query.Index, path, typ string, at query.Nesting, m map[string]any) {
	f := query.NewField(path, typ, at)
	if m["index"] == false {
		f.Words, f.Exact = false, ""
	}
	if m["doc_values"] == false && !f.Text {
		f.Exact = ""
	}
	beside, _ := m["fields"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(beside)) {
		sub, ok := beside[name].(map[string]any)
		if !ok {
			continue
		}
		subType, _ := sub["type"].(string)
		s := query.NewField(path+"."+name, subType, at)
		s.Words = false // q looks in the field itself
		index.Fields[s.Path] = s
		if f.Text && f.Exact == "" && subType == "keyword" {
			f.Exact = s.Path
		}
	}
	index.Fields[path] = f
	if typ == "flattened" {
		index.Open = append(index.Open, f)
	}
}
