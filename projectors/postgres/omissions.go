package postgres

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views"
)

// Omission is a part of a view's definition that has no effect in Postgres.
type Omission struct {
	What string
	Fix  string
	// Search reports that it concerns only searches, and so does not matter if Elasticsearch answers them.
	Search bool
}

const fixInElasticsearch = "remove it, or search the view in Elasticsearch"

// Omissions returns the parts of a view's definition that have no effect in Postgres.
func Omissions(view View) []Omission {
	l := layoutOf(view)
	var list []Omission
	if options := view.Search(); options != nil {
		list = l.ignoredMappings(mappingsOf(options))
		if len(options.Analysis) > 0 {
			list = append(list, Omission{What: "Postgres ignores search.analysis", Fix: fixInElasticsearch, Search: true})
		}
		if options.Dynamic == "true" || options.Dynamic == "runtime" {
			list = append(list, Omission{What: "Postgres ignores search.dynamic", Fix: fixInElasticsearch, Search: true})
		}
	}
	list = append(list, l.ignoredTypes(view.Fields())...)
	if own := view.Postgres(); own != nil {
		for _, path := range slices.Concat(own.Indexes...) {
			if !slices.ContainsFunc(l.Columns, func(c column) bool { return c.Path == path && (!c.Packed || c.As == asFlattened) }) {
				list = append(list, Omission{What: fmt.Sprintf("postgres.indexes names %q, which has no column", path), Fix: "give the field a type with as:, or remove it from the index"})
			}
		}
	}
	if i := slices.IndexFunc(l.Columns, func(c column) bool { return c.Hidden && !c.isKey() && c.As != asFlattened && c.As != asPlace }); i >= 0 {
		list = append(list, Omission{
			What: fmt.Sprintf("the SQL view has columns for %d fields, and none for %q and those after it", shownColumnsMax, l.Columns[i].Path),
			Fix:  "read them from the column document, or divide the view",
		})
	}
	return list
}

// ignoredTypes returns an omission for each field that has no column because of its as:, unless that is its purpose.
func (l *layout) ignoredTypes(fields []views.Field) (list []Omission) {
	for _, f := range fields {
		list = append(list, l.ignoredTypes(f.Children)...)
		if !slices.Contains([]string{"", asNone, asPlace}, f.As) && slices.Contains(l.Unindexed, f.Path) && typeAs(f.As, &f.Type) == "" {
			list = append(list, Omission{
				What:   fmt.Sprintf("Postgres has no index type %q, so %q is not indexed and has no column in the SQL view", f.As, f.Path),
				Fix:    "remove as:, or choose keyword, string, long, numeric, boolean, date, ip, flattened or none",
				Search: sqlType(f.Type.Element()) == "", // it would have no column anyway
			})
		}
	}
	return list
}

// ignoredMappings returns an omission for each mapping that Postgres does not apply completely.
func (l *layout) ignoredMappings(own mappings) (list []Omission) {
	for _, path := range slices.Sorted(maps.Keys(own)) {
		c := l.column(path) // nil for an object
		object := slices.ContainsFunc(l.Columns, func(c column) bool { return isBelow(c.Path, path) })
		var ignored []string
		for _, option := range slices.Sorted(maps.Keys(own[path])) {
			if !isApplied(option, own[path][option], c, object) {
				ignored = append(ignored, option)
			}
		}
		if len(ignored) > 0 {
			what := fmt.Sprintf("Postgres ignores %s in the mapping of %q", strings.Join(ignored, ", "), path)
			list = append(list, Omission{What: what, Fix: fixInElasticsearch, Search: true})
		}
	}
	return list
}

// isApplied reports whether Postgres applies an option of a mapping, or the option changes no answer. c is the column
// of the field, or nil. object reports that the field has fields with columns.
func isApplied(option string, value any, c *column, object bool) bool {
	switch option {
	case "type":
		return value == "object" || object && value == "nested" || c != nil && c.As != asNone
	case "enabled":
		return value == false || object
	case "include_in_root":
		return value == true
	case "index", "doc_values":
		return value == true || c == nil || c.As != asFlattened
	case "fields": // a text has .keyword
		beside, _ := value.(map[string]any)
		exact, _ := beside["keyword"].(map[string]any)
		return c != nil && c.Text && len(beside) == 1 && exact["type"] == "keyword" && exact["normalizer"] == nil
	case "store", "norms", "meta", "eager_global_ordinals", "index_phrases", "index_prefixes", "term_vector":
		return true
	}
	return false
}
