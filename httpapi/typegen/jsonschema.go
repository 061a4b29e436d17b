package typegen

import (
	"encoding/json"
	"maps"
	"slices"
)

// schema is a JSON Schema, or a part of one. Its member type is always a []string.
type schema map[string]any

// schemaKinds has the schemas of the kinds that have no elements or fields. A pattern applies only to strings.
var schemaKinds = map[Kind]schema{
	String:       {"type": []string{"string"}},
	Bool:         {"type": []string{"boolean"}},
	Int:          {"type": []string{"integer"}},
	BigInt:       {"type": []string{"integer"}},
	Float:        {"type": []string{"number", "string"}, "pattern": "^(NaN|-?Infinity)$"},
	ShortDecimal: {"type": []string{"number", "string"}, "pattern": "^NaN$"},
	Decimal:      {"type": []string{"number", "string"}, "pattern": `^(NaN|-?Infinity|-?[0-9]+(\.[0-9]+)?)$`},
	Money:        {"type": []string{"number"}},
	JSON:         {},
	Point:        {"type": []string{"array", "string"}, "items": schema{"type": []string{"number"}}},
	Vector:       {"type": []string{"array"}, "items": schema{"type": []string{"number"}}},
	HStore:       {"type": []string{"object"}, "additionalProperties": schema{"type": []string{"string", "null"}}},
	Geometry:     {"type": []string{"object", "string"}, "required": []string{"type"}},
}

// JSONSchema returns the JSON Schema (draft 2020-12) of an object. It allows further members, so that a new field of a
// view breaks no receiver.
func JSONSchema(title string, fields []Field) ([]byte, error) {
	s := objectSchema(fields)
	s["$schema"], s["title"] = "https://json-schema.org/draft/2020-12/schema", title
	return json.Marshal(s)
}

func objectSchema(fields []Field) schema {
	properties, required := map[string]schema{}, []string{}
	for _, f := range fields {
		properties[f.Name] = schemaOf(f.Type)
		if !f.Optional {
			required = append(required, f.Name)
		}
	}
	return schema{"type": []string{"object"}, "properties": properties, "required": required}
}

func schemaOf(t Type) (s schema) {
	switch t.Kind {
	case Object:
		s = objectSchema(t.Fields)
	case List:
		s = schema{"type": []string{"array"}, "items": schemaOf(*t.Elem)}
	case Array: // as in the events of rows, only the first dimension is described
		s = schema{"type": []string{"array"}, "items": schema{"anyOf": []schema{schemaOf(*t.Elem), {"type": []string{"array", "null"}}}}}
	default:
		s = maps.Clone(schemaKinds[t.Kind])
	}
	if t.Null {
		s["type"] = slices.Concat(s["type"].([]string), []string{"null"})
	}
	return s
}
