package search

import "github.com/lanternist/lanternist/views"

// kindTypes has the widest type of each kind. kindAny has none.
var kindTypes = map[kind]string{
	kindString: "keyword", kindInteger: "long", kindNumber: "double", kindBool: "boolean", kindDate: "date", kindIP: "ip",
}

// MappedFields lists the fields that the mapping of a view lets queries name, sorted by path. It needs no connection.
// Type is "flattened", or the widest type with the same kind of values: "keyword", "long", "double", "boolean", "date"
// or "ip". It is "" for any other type.
func MappedFields(view *views.View) []FieldType {
	var own map[string]any
	if options := view.Search(); options != nil {
		own = options.Mappings
	}
	c := newCatalog(Properties(view.Fields(), own), false)
	open := map[*field]bool{}
	for _, f := range c.open {
		open[f] = true
	}
	list := make([]FieldType, len(c.paths))
	for i, path := range c.paths {
		f := c.fields[path]
		list[i] = FieldType{Path: path, Type: kindTypes[f.kind], NoWords: !f.words, NoValues: f.exact == ""}
		if open[f] {
			list[i].Type = "flattened"
		}
	}
	return list
}
