package search

import (
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/testing/sabotage"
	"github.com/lanternist/lanternist/internal/text/embedding"
	"github.com/lanternist/lanternist/internal/text/terms"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/suggest"
	"github.com/lanternist/lanternist/views"
)

// kind is the kind of a field's values, by which queries are checked.
type kind uint8

const (
	kindString kind = iota
	kindInteger
	kindNumber
	kindBool
	kindDate
	kindIP
	kindAny // of a type that is not known here, or of a dynamic mapping
)

// field is one searchable field.
type field struct {
	path  string
	kind  kind
	exact string // what filters, sorts and facets use: the field itself or the keyword beside a text; "" when there is none
	words bool   // q searches it
	text  bool   // it is analyzed: can be highlighted
	keyed bool   // it is a path in a flattened object
	half  bool   // it is a half_float
	point bool   // it is a geo_point
	many  bool   // a document can have several values
	bits  int    // of a kindInteger
	place
}

// place is where in a document a field is.
type place struct {
	nest  string // path of the innermost nested list around it; "" when there is none
	apart bool   // only the list's elements have its values, not the document (no include_in_root)
}

// catalog has the fields of a view's mapping that readers can use.
type catalog struct {
	fields  map[string]*field
	paths   []string // of fields that a reader may name, sorted
	open    []*field // flattened objects: every path below them is a field
	growing []*field // objects with a dynamic mapping of their own, outer ones first
	objects map[string]bool
	dynamic bool     // Elasticsearch may know fields that we do not
	whole   *catalog // with the hidden fields; nil unless the reader is restricted

	text      *terms.Settings     // nil without a text section
	embedding *embedding.Settings // nil without an embedding section
}

func newCatalog(props properties, dynamic bool) *catalog {
	c := &catalog{fields: map[string]*field{}, objects: map[string]bool{}, dynamic: dynamic}
	c.add("", place{}, props)
	c.paths = slices.Sorted(maps.Keys(c.fields))
	return c
}

// markLists sets field.many. inList reports that the fields belong to an object in a list.
func (c *catalog) markLists(fields []views.Field, inList bool) {
	for i := range fields {
		described := &fields[i]
		many := inList || described.Many
		if f := c.fields[described.Path]; f != nil { // an array of two numbers is one place
			f.many = many || described.Type.Class == row.Array && !(f.point && holdsNumbers(&described.Type))
		}
		c.markLists(described.Children, many)
	}
}

func holdsNumbers(array *row.Type) bool {
	return array.Elem != nil && (array.Elem.Class == row.Float || array.Elem.Class == row.Numeric)
}

// add enters the fields of an object.
func (c *catalog) add(prefix string, at place, props properties) {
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
			c.objects[path] = true
		case typ == "nested":
			c.objects[path] = true
			c.addObject(path, place{nest: path, apart: m["include_in_root"] != true}, m)
		case typ == "object" || hasBelow:
			c.objects[path] = true
			c.addObject(path, at, m)
		default:
			c.addLeaf(path, typ, at, m)
		}
	}
}

// addObject enters the fields of the object with the mapping m.
func (c *catalog) addObject(path string, at place, m map[string]any) {
	if dynamic := m["dynamic"]; dynamic == true || dynamic == "true" || dynamic == "runtime" {
		c.growing = append(c.growing, &field{path: path, place: at})
	}
	below, _ := m["properties"].(map[string]any)
	c.add(path+".", at, below)
}

// addLeaf enters one field and the fields beside it.
func (c *catalog) addLeaf(path, typ string, at place, m map[string]any) {
	f := &field{path: path, place: at}
	f.describe(typ)
	if m["index"] == false {
		f.words, f.exact = false, ""
	}
	if m["doc_values"] == false && !f.text {
		f.exact = ""
	}
	beside, _ := m["fields"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(beside)) {
		sub, ok := beside[name].(map[string]any)
		if !ok {
			continue
		}
		subType, _ := sub["type"].(string)
		s := &field{path: path + "." + name, place: at}
		s.describe(subType)
		s.words = false // q looks in the field itself
		c.fields[s.path] = s
		if f.text && f.exact == "" && subType == "keyword" {
			f.exact = s.path
		}
	}
	c.fields[path] = f
	if typ == "flattened" {
		c.open = append(c.open, f)
	}
}

// describe sets what depends only on the type.
func (f *field) describe(typ string) {
	f.exact = f.path
	switch typ {
	case "text", "match_only_text", "search_as_you_type":
		f.words, f.text, f.exact = true, true, ""
	case "keyword", "constant_keyword", "wildcard":
		f.words = true
	case "flattened":
	case "byte", "short", "integer", "long":
		f.kind, f.bits = kindInteger, map[string]int{"byte": 8, "short": 16, "integer": 32, "long": 64}[typ]
	case "half_float", "float", "double", "scaled_float", "unsigned_long":
		f.kind, f.half = kindNumber, typ == "half_float"
	case "boolean":
		f.kind = kindBool
	case "date", "date_nanos":
		f.kind = kindDate
	case "ip":
		f.kind = kindIP
	case "geo_point", "geo_shape", "dense_vector", "sparse_vector":
		f.kind, f.exact, f.point = kindAny, "", typ == "geo_point" // filters can only test whether they exist
	default:
		f.kind = kindAny
	}
}

// ignoredField has the names of a document's fields that have a value which is stored but not indexed. Elasticsearch
// writes it.
const ignoredField = "_ignored"

// find returns the field with a path, or nil.
func (c *catalog) find(path string) *field {
	if path == ignoredField && c.whole == nil { // its values name hidden fields
		return &field{path: path, exact: path}
	}
	if f, ok := c.fields[path]; ok {
		return f
	}
	for _, f := range c.open {
		if strings.HasPrefix(path, f.path+".") {
			return &field{path: path, exact: path, keyed: true, place: f.place}
		}
	}
	for _, f := range slices.Backward(c.growing) {
		if strings.HasPrefix(path, f.path+".") && !c.objects[path] {
			return &field{path: path, exact: path, kind: kindAny, place: f.place}
		}
	}
	if c.dynamic && path != "" && !strings.HasPrefix(path, "_") && !c.objects[path] {
		return &field{path: path, exact: path, kind: kindAny}
	}
	return nil
}

// words lists the fields that q looks in.
func (c *catalog) words() []string {
	if c.whole != nil && sabotage.Off(sabotage.RuleWords) {
		return c.whole.words()
	}
	if c.dynamic {
		return []string{"*"}
	}
	return c.list(func(f *field) bool { return f.words && !f.apart })
}

// texts lists the fields that can be highlighted.
func (c *catalog) texts() []string {
	return c.list(func(f *field) bool { return f.text && f.words && !f.apart })
}

func (c *catalog) list(want func(f *field) bool) []string {
	var list []string
	for _, path := range c.paths {
		if want(c.fields[path]) {
			list = append(list, path)
		}
	}
	return list
}

// nearest returns the known path that is most similar to an unknown one, or "".
func (c *catalog) nearest(path string) string {
	for _, known := range c.paths {
		if strings.HasSuffix(known, "."+path) {
			return known // named without its object
		}
	}
	if len(path) > suggestBytesMax {
		return ""
	}
	near, _ := suggest.Nearest(path, c.paths)
	return near
}

// suggestBytesMax bounds the work done for a name that is wrong anyway.
const suggestBytesMax = 128
