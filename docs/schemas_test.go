package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/cmd/lanternist/editorschema"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/test/editorschematest"
	"github.com/lanternist/lanternist/test/pagetest"
)

// TestExamplesPassSchemas validates the YAML of the manual and of examples/ with the schemas for editors. Then it
// misspells each key. The schema must refuse that, unless the parser lets the user choose the key.
func TestExamplesPassSchemas(t *testing.T) {
	c := &schemaCheck{schemas: map[string]*jsonschema.Schema{}, refused: map[string]int{}}
	for _, kind := range editorschema.Kinds {
		c.schemas[string(kind)] = editorschematest.Compile(t, kind)
	}
	eachPage(t, func(t *testing.T, page *pagetest.Page) {
		for b, e := range yamlExamples(page) {
			kind := yamlKind(b)
			if kind == "fields" {
				kind, e.text = "view", viewOfFields(e.text)
			}
			if c.schemas[kind] != nil && !b.Invalid {
				for _, root := range editorschematest.Documents(t, e.text) {
					c.document(t, kind, root)
				}
			}
		}
	})
	err := filepath.WalkDir("../examples", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.Name() == "node_modules" || entry.Name() == "templates") {
			return fs.SkipDir
		}
		if err != nil || filepath.Ext(path) != ".yaml" {
			return err
		}
		text, err := os.ReadFile(path)
		c.file(t, string(text))
		return err
	})
	if err != nil || len(c.refused) != len(c.schemas) {
		t.Errorf("not every kind of file was checked: %v", err)
	}
	t.Log("misspelled keys that were refused:", c.refused)
}

// schemaCheck has its fields by the kind of file.
type schemaCheck struct {
	schemas map[string]*jsonschema.Schema
	refused map[string]int
}

// file checks the documents whose keys show their kind, and the files within a ConfigMap.
func (c *schemaCheck) file(t *testing.T, text string) {
	for _, root := range editorschematest.Documents(t, text) {
		for _, marker := range [][2]string{{"source", "config"}, {"events", "config"}, {"view", "view"}, {"process", "process"}} {
			if yamlfile.Find(root, marker[0]) != nil && yamlfile.Find(root, "tests") == nil {
				c.document(t, marker[1], root)
				break
			}
		}
		for i, data := 0, yamlfile.Find(root, "data"); data != nil && i+1 < len(data.Content); i += 2 {
			if strings.HasSuffix(data.Content[i].Value, ".yaml") {
				c.file(t, data.Content[i+1].Value)
			}
		}
	}
}

func (c *schemaCheck) document(t *testing.T, kind string, root *yaml.Node) {
	if err := c.schemas[kind].Validate(editorschematest.Value(root)); err != nil {
		t.Errorf("%v\nin:\n%s", err, editorschematest.Text(t, root))
		return
	}
	for _, key := range keysBelow(root) {
		original := *key
		key.Tag, key.Value = "!!str", key.Value+"x"
		if c.schemas[kind].Validate(editorschematest.Value(root)) != nil {
			c.refused[kind]++
		} else if text := editorschematest.Text(t, root); editorschematest.UnknownKeys(yamlKinds[kind](yamlExample{name: untitled, text: text}))[key.Value] {
			t.Errorf("the schema accepts the key %s in:\n%s", key.Value, text)
		}
		*key = original
	}
}

func keysBelow(n *yaml.Node) (keys []*yaml.Node) {
	for i, child := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 0 {
			keys = append(keys, child)
		}
		keys = append(keys, keysBelow(child)...)
	}
	return keys
}
