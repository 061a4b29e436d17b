package search

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// newCatalog returns the fields of a mapping that readers can use.
func newCatalog(props properties, dynamic bool) *query.Catalog {
	index := query.NewIndex()
	index.Dynamic = dynamic
	addFields(&index, "", query.Nesting{}, props)
	return query.NewCatalog(index)
}

// markLists sets Field.Many, DateOnly, Lossy, HasKeys and Unit, which a mapping does not have. inList reports that the
// fields belong to an object in a list.
func markLists(index *query.Index, fields []views.Field, inList bool) {
	for i := range fields {
		described := &fields[i]
		many := inList || described.Many
		if f := index.Fields[described.Path]; f != nil { // an array of two numbers is one place
			f.Many = many || described.Type.Class == row.Array && !(f.Point && holdsNumbers(&described.Type))
			class := described.Type.Element().Class
			f.DateOnly = f.Kind == query.KindDate && class == row.Date
			if f.HasKeys = described.Keyed; f.Double && class == row.Numeric && described.Type.Mod >= 4 {
				f.Unit = math.Pow10(int(described.Type.Mod-4) & 0x7ff) // infinite for a negative scale
			} else if f.Double && class == row.Money {
				f.Unit = 100 // statsOf notices a currency with more digits
			}
			f.Lossy = f.Lossy || (f.Kind == query.KindNumber || f.Kind == query.KindDate) && slices.Contains(unboundedClasses, class)
		}
		markLists(index, described.Children, many)
	}
}

// unboundedClasses have infinite values.
var unboundedClasses = []row.Class{row.Float, row.Numeric, row.Date, row.Timestamp, row.TimestampTZ}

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
	f := newField(path, at, m)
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
		s := newField(path+"."+name, at, sub)
		s.Words = false // q looks in the field itself
		index.Fields[s.Path] = s
		if f.Text && f.Exact == "" && sub["type"] == "keyword" {
			f.Exact, f.Lossy, f.LengthMax = s.Path, s.Lossy, s.LengthMax
		}
	}
	index.Fields[path] = f
	if typ == "flattened" {
		f.Object, index.Open = path, append(index.Open, f)
	}
}

// newField returns the field of a mapping.
func newField(path string, at query.Nesting, m map[string]any) *query.Field {
	typ, _ := m["type"].(string)
	f := query.NewField(path, typ, at)
	if n, err := strconv.Atoi(fmt.Sprint(m["ignore_above"])); err == nil {
		f.Lossy, f.LengthMax = true, n
	}
	return f
}
