package search

import (
	"maps"
	"slices"

	"github.com/lanternist/lanternist/views"
)

// mappedProperties returns the properties of fields with a view's own mappings. It also returns the paths of the fields
// that are not indexed by default, and whose mappings index them without naming each option for that.
func mappedProperties(fields []views.Field, own map[string]any) (_ properties, enabled []string) {
	derived := deriveProperties(fields, false)
	enabled = dropDefaults("", derived, overlay(properties{}, own))
	return overlay(derived, own), enabled
}

// dropDefaults removes the derived options that contradict own mappings, and returns the paths of the fields that are
// indexed because of that. The names in own are not paths.
func dropDefaults(prefix string, derived, own properties) (enabled []string) {
	for _, name := range slices.Sorted(maps.Keys(own)) {
		d, _ := derived[name].(map[string]any)
		o, _ := own[name].(map[string]any)
		if d == nil || o == nil {
			continue
		}
		if enableObject(d, o) || enableKeyword(d, o) {
			enabled = append(enabled, prefix+name)
		}
		// Elasticsearch refuses these two combinations.
		if o["type"] == "object" {
			delete(d, "include_in_root")
		}
		if d["type"] == "dense_vector" && o["index"] == false {
			delete(d, "similarity")
		}
		derivedBelow, _ := d["properties"].(map[string]any)
		ownBelow, _ := o["properties"].(map[string]any)
		enabled = append(enabled, dropDefaults(prefix+name+".", derivedBelow, ownBelow)...)
	}
	return enabled
}

// enableObject indexes a value that is only stored, such as JSON, if its own mapping describes an object.
func enableObject(derived, own map[string]any) bool {
	below, _ := own["properties"].(map[string]any)
	described := own["type"] != nil || own["dynamic"] != nil || len(below) > 0
	if derived["enabled"] != false || own["enabled"] != nil || !isObject(own["type"]) || !described {
		return false
	}
	delete(derived, "enabled")
	derived["properties"] = properties{}
	return true
}

// enableKeyword indexes a keyword that is only stored, such as a bytea, if its own mapping asks for a keyword.
func enableKeyword(derived, own map[string]any) bool {
	wanted := own["type"] == "keyword" && own["index"] != false || own["type"] == nil && own["index"] == true
	if derived["index"] != false || !wanted || own["index"] != nil && own["doc_values"] != nil {
		return false
	}
	delete(derived, "index")
	delete(derived, "doc_values")
	derived["ignore_above"] = keywordIgnoreAbove
	return true
}
