package search

import "github.com/lanternist/lanternist/views"

// Properties returns the "properties" of the mapping that Elasticsearch gets for fields. mappings is the view's
// search.mappings, and may be nil. The result shares maps with it, and must not be changed.
func Properties(fields []views.Field, mappings map[string]any) map[string]any {
	props := mappedProperties(fields, mappings)
	return props
}
