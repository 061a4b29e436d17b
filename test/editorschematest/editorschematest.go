// Package editorschematest helps tests to compare the schemas of package editorschema with the parsers.
package editorschematest

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/cmd/lanternist/editorschema"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// Compile returns the schema of a kind. It fails the test if that is no valid JSON Schema.
func Compile(t testing.TB, kind editorschema.Kind) *jsonschema.Schema {
	t.Helper()
	text, err := kind.Schema()
	check(t, err)
	source, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	check(t, err)
	compiler := jsonschema.NewCompiler()
	check(t, compiler.AddResource("schema.json", source))
	schema, err := compiler.Compile("schema.json")
	check(t, err)
	return schema
}

// Documents returns the documents of a YAML text, without aliases.
func Documents(t testing.TB, text string) []*yaml.Node {
	t.Helper()
	roots, mistakes := yamlfile.Read([]byte(text))
	for i := 0; i < len(roots) && len(mistakes) == 0; i++ {
		roots[i], mistakes = yamlfile.WithoutAliases(roots[i])
	}
	if len(mistakes) > 0 {
		t.Fatalf("%v in:\n%s", mistakes, text)
	}
	return roots
}

// Text returns a document as YAML.
func Text(t testing.TB, root *yaml.Node) string {
	t.Helper()
	text, err := yamlfile.Write(root)
	check(t, err)
	return string(text)
}

// Value returns a node as an editor validates it. Keys and dates are texts there.
func Value(n *yaml.Node) any {
	switch tag := n.ShortTag(); {
	case n.Kind == yaml.MappingNode:
		members := map[string]any{}
		for i := 0; i < len(n.Content); i += 2 {
			members[n.Content[i].Value] = Value(n.Content[i+1])
		}
		return members
	case n.Kind == yaml.SequenceNode:
		items := make([]any, len(n.Content))
		for i, item := range n.Content {
			items[i] = Value(item)
		}
		return items
	case tag == "!!null":
		return nil
	case tag == "!!bool":
		return strings.EqualFold(n.Value, "true")
	case tag == "!!int" || tag == "!!float":
		return json.Number(n.Value)
	}
	return n.Value
}

// unknownKey matches the message of each parser about a key that a mapping cannot have.
var unknownKey = regexp.MustCompile(`unknown setting "(?:[^"]*\.)?(\w+)"|has no key "(\w+)"|(: key )?has no "(\w+)".*; it has `)

// UnknownKeys returns the keys that the error of a parser calls unknown. It omits those in the key of a process, which
// depend on the rest of the definition.
func UnknownKeys(err error) map[string]bool {
	keys := map[string]bool{}
	if err != nil {
		for _, m := range unknownKey.FindAllStringSubmatch(err.Error(), -1) {
			if m[3] == "" {
				keys[m[1]+m[2]+m[4]] = true
			}
		}
	}
	return keys
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
