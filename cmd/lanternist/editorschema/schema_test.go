package editorschema

import (
	"encoding/json"
	"testing"
)

func TestEveryKeyHasADescription(t *testing.T) {
	for _, kind := range Kinds {
		text, err := kind.Schema()
		check(t, err)
		var schema any
		check(t, json.Unmarshal(text, &schema))
		requireDescriptions(t, string(kind), schema)
	}
}

func requireDescriptions(t *testing.T, path string, schema any) {
	forms, _ := schema.([]any)
	for _, form := range forms {
		requireDescriptions(t, path, form)
	}
	members, _ := schema.(object)
	for name, member := range members {
		requireDescriptions(t, path+"/"+name, member)
	}
	properties, _ := members["properties"].(object)
	for key, property := range properties {
		// In a flow mapping, a comma cuts a description that is not in quotes.
		if text, _ := property.(object)["description"].(string); text == "" || text[len(text)-1] != '.' {
			t.Errorf("%s: %s has the description %q, want sentences", path, key, text)
		}
	}
}
