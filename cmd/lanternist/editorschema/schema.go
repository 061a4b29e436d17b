package editorschema

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/views/words"
)

// Kind is a kind of file that has a schema.
type Kind string

// The kinds of files.
const (
	Config  Kind = "config"
	View    Kind = "view"
	Process Kind = "process"
)

// Kinds lists all kinds.
var Kinds = []Kind{Config, View, Process}

//go:embed *.yaml
var sources embed.FS

type object = map[string]any

// Schema returns the JSON Schema of the kind.
func (k Kind) Schema() ([]byte, error) {
	var schema, definitions object
	if err := errors.Join(readSource(string(k), &schema), readSource("values", &definitions)); err != nil {
		return nil, fmt.Errorf("read the schema of %s files: %w", k, err)
	}
	if own, ok := schema["definitions"].(object); ok {
		maps.Copy(definitions, own)
	}
	if k == View {
		definitions["language"] = object{"enum": words.Languages()}
	}
	schema["$schema"], schema["definitions"] = "http://json-schema.org/draft-07/schema#", definitions
	schema["$comment"] = "Do not edit. To write this file again, run: lanternist editors"
	refuseOtherKeys(schema)
	text, err := json.MarshalIndent(schema, "", "  ")
	return append(text, '\n'), err
}

func readSource(name string, into *object) error {
	text, err := sources.ReadFile(name + ".yaml")
	if err != nil {
		return err
	}
	return yaml.Unmarshal(text, into)
}

// refuseOtherKeys makes false the default of additionalProperties wherever there are properties.
func refuseOtherKeys(schema any) {
	switch s := schema.(type) {
	case []any:
		for _, item := range s {
			refuseOtherKeys(item)
		}
	case object:
		if s["properties"] != nil && s["additionalProperties"] == nil {
			s["additionalProperties"] = false
		}
		for _, member := range s {
			refuseOtherKeys(member)
		}
	}
}
