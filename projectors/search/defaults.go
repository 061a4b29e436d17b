package search

import (
	"github.com/lanternist/lanternist/views"
)

// mappedProperties returns the properties of fields with a view's own mappings.
func mappedProperties(fields []views.Field, own map[string]any) properties {
	derived := deriveProperties(fields, false)
	dropDefaults(derived, overlay(properties{}, own))
	return overlay(derived, own)
}

// dropDefaults removes the derived options that contradict own mappings. The names in own are not paths.
func dropDefaults(derived, own properties) {
	for name := range own {
		d, _ := derived[name].(map[string]any)
		o, _ := own[name].(map[string]any)
		if d == nil || o == nil {
			continue
		}
		enableObject(d, o)
		enableKeyword(d, o)
		// Elasticsearch refuses these two combinations.
		if o["type"] == "object" {
			delete(d, "include_in_root")
		}
		if d["type"] == "dense_vector" && o["index"] == false {
			delete(d, "similarity")
		}
		derivedBelow, _ := d["properties"].(map[string]any)
		ownBelow, _ := o["properties"].(map[string]any)
		dropDefaults(derivedBelow, ownBelow)
	}
}

// enableObject indexes a value that is only stored, such as JSON, if its own mapping describes an object.
func enableObject(derived, own map[string]any) {
	below, _ := own["properties"].(map[string]any)
	described := own["type"] != nil || own["dynamic"] != nil || len(below) > 0
	if derived["enabled"] != false || own["enabled"] != nil || !isObject(own["type"]) || !described {
		return
	}
	delete(derived, "enabled")
	derived["properties"] = properties{}
}

// enableKeyword indexes a keyword that is only stored, such as a bytea, if its own mapping asks for a keyword.
func enableKeyword(derived, own map[string]any) {
	wanted := own["type"] == "keyword" && own["index"] != false || own["type"] == nil && own["index"] == true
	if derived["index"] != false || !wanted || own["index"] != nil && own["doc_values"] != nil {
		return
	}
	delete(derived, "index")
	delete(derived, "doc_values")
	derived["ignore_above"] = keywordIgnoreAbove
}
