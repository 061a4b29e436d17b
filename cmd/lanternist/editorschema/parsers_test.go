package editorschema_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/cmd/lanternist/editorschema"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/test/editorschematest"
	"github.com/lanternist/lanternist/views"
)

// parserSources has the files in which the keys and words of each parser are string literals.
var parserSources = map[editorschema.Kind][]string{
	editorschema.Config:  {"../../../daemon/config/*.go"},
	editorschema.View:    {"../../../views/*.go"},
	editorschema.Process: {"../../../eventstore/process/*.go", "../../../eventstore/process/processfile/*.go"},
}

// otherValues are tried in the place of each value. A variable has its name as its value.
const otherValues = `[null, "", true, "true", "yes", 0, "0", 2, "2", a, a.b, 90s, 1h30m, 2d, 64MiB, 70 MB, [], [a], [[a, b]], [{a: null}],
  {}, {a: null}, {a: b}, {a: 2}, "${2}", "${true}", "${90}s", "${64MiB}", "${info}", "${UNSET:-2}"]`

// TestSchemasEqualParsers compares each schema with its parser on the documents in testdata. These use every key and
// form of a schema, so the parser has them all. Then each value is changed, and each mapping gets every word of the
// parser's source as a key, so the schema has all that the parser has.
func TestSchemasEqualParsers(t *testing.T) {
	for _, kind := range editorschema.Kinds {
		t.Run(string(kind), func(t *testing.T) {
			c := &comparison{T: t, kind: kind, schema: editorschematest.Compile(t, kind), used: map[string]bool{}}
			for _, m := range regexp.MustCompile(`"([a-z][a-z0-9_]*)[",]`).FindAllStringSubmatch(readAll(t, parserSources[kind]...), -1) {
				c.words = append(c.words, m[1])
			}
			c.words = slices.Compact(slices.Sorted(slices.Values(c.words)))
			for _, c.root = range editorschematest.Documents(t, readAll(t, "testdata/"+string(kind)+".yaml")) {
				if parsed, validated := c.parse(), c.validate(); parsed != nil || validated != nil {
					t.Fatalf("line %d: parser: %v\nschema: %v", c.root.Line, parsed, validated)
				}
				c.visit(c.schema, c.root)
			}
			if kind != editorschema.Config { // its keys and words are generated from those of the parser
				c.requireUse(c.schema, map[*jsonschema.Schema]bool{})
			}
		})
	}
}

func readAll(t *testing.T, patterns ...string) string {
	var all strings.Builder
	for _, pattern := range patterns {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			all.Write(text)
		}
	}
	return all.String()
}

type comparison struct {
	*testing.T
	kind   editorschema.Kind
	schema *jsonschema.Schema
	words  []string
	root   *yaml.Node      // the document that is being changed
	used   map[string]bool // the locations of schemas, and LOCATION=WORD for the words of enums, that the parser has accepted
}

func (c *comparison) validate() error { return c.schema.Validate(editorschematest.Value(c.root)) }

func (c *comparison) parse() (err error) {
	switch text := []byte(editorschematest.Text(c, c.root)); c.kind {
	case editorschema.Config:
		_, err = config.Parse("a.yaml", text, func(name string) (string, bool) { return name, name != "UNSET" })
	case editorschema.View:
		_, err = views.Parse("a.yaml", text)
	case editorschema.Process:
		_, err = processfile.Parse("a.yaml", text)
	}
	return err
}

// visit compares schema and parser at the first node that each part of the schema applies to.
func (c *comparison) visit(s *jsonschema.Schema, n *yaml.Node) {
	if s == nil || s.Validate(editorschematest.Value(n)) != nil {
		return
	}
	if !c.used[s.Location] {
		c.compareValues(s, n)
	}
	if keys := s.Location + "{}"; !c.used[keys] && n.Kind == yaml.MappingNode && s.Types != nil {
		c.used[keys] = true
		c.compareKeys(s, n)
	}
	c.used[s.Location], c.used[s.Location+"="+n.Value] = true, true
	for _, form := range append([]*jsonschema.Schema{s.Ref}, s.AnyOf...) {
		c.visit(form, n)
	}
	for i, child := range n.Content {
		switch {
		case n.Kind == yaml.SequenceNode:
			c.visit(asSchema(s.Items), child)
		case i%2 == 0:
		case s.Properties[n.Content[i-1].Value] != nil:
			c.visit(s.Properties[n.Content[i-1].Value], child)
		default:
			c.visit(asSchema(s.AdditionalProperties), child)
		}
	}
}

func asSchema(v any) *jsonschema.Schema {
	s, _ := v.(*jsonschema.Schema)
	return s
}

func word(text string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
}

func (c *comparison) compareValues(s *jsonschema.Schema, n *yaml.Node) {
	original, values := *n, editorschematest.Documents(c, otherValues)[0].Content
	defer func() { *n = original }()
	if s.Enum != nil {
		for _, w := range s.Enum.Values {
			*n = *word(fmt.Sprint(w))
			c.used[s.Location+"="+n.Value] = c.parse() == nil
		}
		for _, w := range c.words {
			values = append(values, word(w))
		}
	}
	for _, value := range values {
		if *n = *value; c.validate() != nil && c.parse() == nil {
			c.Errorf("line %d: %s refuses %#v, which the parser accepts", original.Line, s.Location, editorschematest.Value(n))
		}
	}
}

// explainedKeys get a message of their own in some wrong places, which ends the reading of the mapping.
var explainedKeys = []string{"group_by", "http", "sql"}

// retiredKeys have no effect, so editors do not offer them. See yamlfile.WithoutRetired.
var retiredKeys = []string{"edition", "values"}

func (c *comparison) compareKeys(s *jsonschema.Schema, n *yaml.Node) {
	original := *n
	defer func() { *n = original }()
	if s.AdditionalProperties != false {
		if n.Content = []*yaml.Node{word("any"), word("a")}; editorschematest.UnknownKeys(c.parse())["any"] {
			c.Errorf("%s accepts any key, and the parser does not", s.Location)
		}
		return
	}
	others := slices.DeleteFunc(slices.Clone(c.words), func(w string) bool {
		return s.Properties[w] != nil || slices.Contains(explainedKeys, w) || slices.Contains(retiredKeys, w)
	})
	n.Content = nil
	for _, key := range others {
		n.Content = append(n.Content, word(key), word("a"))
	}
	unknown := editorschematest.UnknownKeys(c.parse())
	if known := slices.DeleteFunc(others, func(key string) bool { return unknown[key] }); len(known) > 0 {
		c.Errorf("%s lacks keys of the parser: %v", s.Location, known)
	}
}

// requireUse reports the parts of a schema that the parser was not seen to accept.
func (c *comparison) requireUse(s *jsonschema.Schema, seen map[*jsonschema.Schema]bool) {
	if s == nil || seen[s] {
		return
	}
	if seen[s] = true; !c.used[s.Location] {
		c.Errorf("testdata/%s.yaml does not use %s", c.kind, s.Location)
		return
	}
	if s.Enum != nil {
		for _, w := range s.Enum.Values {
			if !c.used[fmt.Sprintf("%s=%s", s.Location, w)] {
				c.Errorf("%s has %q, which the parser refuses", s.Location, w)
			}
		}
	}
	parts := append([]*jsonschema.Schema{s.Ref, asSchema(s.Items), asSchema(s.AdditionalProperties)}, s.AnyOf...)
	for _, part := range slices.AppendSeq(parts, maps.Values(s.Properties)) {
		c.requireUse(part, seen)
	}
}
