package search

import (
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// kindTypes has the widest type of each kind. query.KindAny has none.
var kindTypes = map[query.Kind]string{
	query.KindString: "keyword", query.KindInteger: "long", query.KindNumber: "double", query.KindBool: "boolean", query.KindDate: "date", query.KindIP: "ip",
}

// MappedFields lists the fields that the mapping of a view lets queries name, sorted by path. It needs no connection.
// Type is "flattened", or the widest type with the same kind of values: "keyword", "long", "double", "boolean", "date"
// or "ip". It is "" for any other type.
func MappedFields(view *views.View) []query.FieldType {
	var own map[string]any
	if options := view.Search(); options != nil {
		own = options.Mappings
	}
	c := newCatalog(Properties(view.Fields(), own), false)
	open := map[*query.Field]bool{}
	for _, f := range c.Open {
		open[f] = true
	}
	list := make([]query.FieldType, len(c.Paths))
	for i, path := range c.Paths {
		f := c.Fields[path]
		list[i] = query.FieldType{Path: path, Type: kindTypes[f.Kind], NoWords: !f.Words, NoValues: f.Exact == ""}
		if open[f] {
			list[i].Type = "flattened"
		}
	}
	return list
}
