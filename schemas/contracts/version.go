package contracts

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

// dialect is the only draft that contracts are written in.
const dialect = "https://json-schema.org/draft/2020-12/schema"

// loadVersion reads a version's schema; nil after a problem.
func (l *loader) loadVersion(t *Type, number int) *Version {
	name := path.Join(t.Name, fmt.Sprintf("v%d.json", number))
	v := &Version{Type: t.Name, Number: number, file: l.place(name)}
	data, ok := l.read(name)
	if !ok {
		return nil
	}
	data = yamlfile.DecodeText(data)
	doc, bad := readPlaced(data)
	if bad != nil {
		l.Addf(v.file, bad.line, "JSON: %s", bad.text)
		return nil
	}
	v.Schema, v.lines = data, doc.lines
	var err error
	before := len(l.List)
	for _, pointer := range doc.twice {
		l.Addf(v.file, lineOf(v.lines, pointer), "%s is set twice; the first one would be ignored", pointer)
	}
	if root, ok := doc.value.(map[string]any); ok {
		if draft, ok := root["$schema"].(string); ok && strings.TrimSuffix(draft, "#") != dialect {
			l.Addf(v.file, lineOf(v.lines, "/$schema"), "$schema is %q; contracts are written in %s", draft, dialect)
			return nil
		}
	}
	refs := l.keywords(v, doc.value, "", nil)
	if len(l.List) > before {
		return nil
	}
	if v.schema, err = compileSchema(doc.value); err != nil {
		l.schemaProblems(v, refs, err)
		return nil
	}
	return v
}

// schemaURL names the schema that is compiled; it is never fetched.
const schemaURL = "lanternist:///schema.json"

// nothing is a loader that refuses every URL, so that schemas cannot load other files.
type nothing struct{}

func (nothing) Load(url string) (any, error) { return nil, fmt.Errorf("%s is not read", url) }

// compileSchema compiles a schema. Formats such as date-time are checked.
func compileSchema(document any) (*jsonschema.Schema, error) {
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft2020)
	c.AssertFormat()
	c.UseLoader(nothing{})
	if err := c.AddResource(schemaURL, document); err != nil {
		return nil, err
	}
	return c.Compile(schemaURL)
}

// schemaProblems reports what is wrong with a schema, each problem on its line. refs are the schema's references.
func (l *loader) schemaProblems(v *Version, refs []placedText, err error) {
	var invalid *jsonschema.SchemaValidationError
	var several *jsonschema.ValidationError
	if errors.As(err, &invalid) && errors.As(invalid.Err, &several) {
		all := leaves(several, nil)
		for i, leaf := range all {
			if i > 0 && slices.Equal(leaf.InstanceLocation, all[i-1].InstanceLocation) {
				continue // a further form of the same keyword, such as the list of types
			}
			l.Addf(v.file, lineOf(v.lines, pointerOf(leaf.InstanceLocation)), "invalid JSON Schema: %s", describe(leaf))
		}
		return
	}
	line := 1
	for _, ref := range refs {
		if strings.Contains(err.Error(), ref.text) {
			line = ref.line
		}
	}
	l.Addf(v.file, line, "%s", strings.ReplaceAll(err.Error(), schemaURL, ""))
}

// leaves appends the errors that have no causes below them.
func leaves(e *jsonschema.ValidationError, to []*jsonschema.ValidationError) []*jsonschema.ValidationError {
	if len(e.Causes) == 0 {
		return append(to, e)
	}
	for _, cause := range e.Causes {
		to = leaves(cause, to)
	}
	return to
}

// pointerOf returns a JSON pointer with these parts.
func pointerOf(parts []string) string {
	var b strings.Builder
	for _, part := range parts {
		b.WriteByte('/')
		b.WriteString(escapePointer(part))
	}
	return b.String()
}
