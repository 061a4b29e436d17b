package contracts

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
)

// The kinds of values that keywords have.
const (
	plainValue    = iota // no schema
	oneSchema            // a schema
	schemaList           // a list of schemas
	schemasByName        // schemas by names that the user gives
)

// keywords has all keywords of draft 2020-12.
var keywords = map[string]int{
	"$schema": plainValue, "$id": plainValue, "$ref": plainValue, "$anchor": plainValue, "$dynamicRef": plainValue, "$dynamicAnchor": plainValue,
	"$vocabulary": plainValue, "$comment": plainValue, "$defs": schemasByName,
	"title": plainValue, "description": plainValue, "default": plainValue, "deprecated": plainValue, "readOnly": plainValue, "writeOnly": plainValue, "examples": plainValue,
	"type": plainValue, "enum": plainValue, "const": plainValue, "format": plainValue,
	"multipleOf": plainValue, "maximum": plainValue, "exclusiveMaximum": plainValue, "minimum": plainValue, "exclusiveMinimum": plainValue,
	"maxLength": plainValue, "minLength": plainValue, "pattern": plainValue, "contentEncoding": plainValue, "contentMediaType": plainValue, "contentSchema": oneSchema,
	"maxItems": plainValue, "minItems": plainValue, "uniqueItems": plainValue, "maxContains": plainValue, "minContains": plainValue,
	"prefixItems": schemaList, "items": oneSchema, "contains": oneSchema, "unevaluatedItems": oneSchema,
	"maxProperties": plainValue, "minProperties": plainValue, "required": plainValue, "dependentRequired": plainValue,
	"properties": schemasByName, "patternProperties": schemasByName, "additionalProperties": oneSchema, "propertyNames": oneSchema,
	"dependentSchemas": schemasByName, "unevaluatedProperties": oneSchema,
	"allOf": schemaList, "anyOf": schemaList, "oneOf": schemaList, "not": oneSchema, "if": oneSchema, "then": oneSchema, "else": oneSchema,
}

// keywords reports the words of a schema that JSON Schema does not know and would silently ignore, and references to
// other files. It appends all references to refs. Words that begin with x- are the user's own.
func (l *loader) keywords(v *Version, schema any, pointer string, refs []placedText) []placedText {
	object, ok := schema.(map[string]any)
	if !ok {
		return refs // true and false are schemas; the compiler reports anything else
	}
	for word, value := range object {
		at := pointer + "/" + escapePointer(word)
		kind, known := keywords[word]
		if !known {
			if !strings.HasPrefix(word, "x-") {
				l.Addf(v.file, lineOf(v.lines, at), "JSON Schema knows no keyword %q and would ignore it%s; your own keywords must begin with x-", word, diag.Suggestion(word, knownKeywords()))
			}
			continue
		}
		switch below := value.(type) {
		case string:
			if word != "$ref" && word != "$dynamicRef" {
				continue
			}
			refs = append(refs, placedText{below, lineOf(v.lines, at)})
			if !strings.HasPrefix(below, "#") {
				l.Addf(v.file, lineOf(v.lines, at), "%s refers to another file, %q: a version must be one file, so that it never changes; put the definition into its $defs", word, below)
			}
		case []any:
			for i, item := range below {
				if kind == schemaList {
					refs = l.keywords(v, item, at+"/"+strconv.Itoa(i), refs)
				}
			}
		case map[string]any:
			if kind == oneSchema {
				refs = l.keywords(v, below, at, refs)
			}
			for name, item := range below {
				if kind == schemasByName {
					refs = l.keywords(v, item, at+"/"+escapePointer(name), refs)
				}
			}
		}
	}
	return refs
}

// knownKeywords returns the keywords, sorted.
func knownKeywords() []string {
	return slices.Sorted(maps.Keys(keywords))
}
