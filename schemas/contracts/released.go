package contracts

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
)

// annotations are the keywords that do not restrict data.
var annotations = []string{"$schema", "$comment", "title", "description", "default", "deprecated", "readOnly", "writeOnly", "examples"}

// Released compares the contracts with those that were released, and reports versions that have changed or are gone.
// Events of those versions are in the journal, and consumers rely on them. Descriptions, examples and the like may
// change. Its error is Problems.
func (r *Registry) Released(before *Registry) error {
	l := &diag.List{}
	for _, old := range before.Types() {
		t := r.types[old.Name]
		if t == nil {
			l.Addf(old.dir, 0, "%s was released and is gone; the journal holds events of it: put it back, and deprecate it", old.Name)
			continue
		}
		for _, was := range old.Versions {
			if was.Number > len(t.Versions) {
				l.Addf(t.dir, 0, "%s was released and is gone; put v%d.json back, and deprecate it", was, was.Number)
				continue
			}
			is := t.Versions[was.Number-1]
			if changes := Diff(was, is); len(changes) > 0 {
				l.Addf(is.file, is.lineOfMember(changes[0].At), "%s was released and has changed: %s; put it back, and make the change in v%d.json",
					is, joined(changes), len(t.Versions)+1)
			}
		}
	}
	return errorOf(*l)
}

// joined returns the first few changes in one line.
func joined(changes []Change) string {
	texts := []string{}
	for i, c := range changes {
		if i == 3 {
			texts = append(texts, fmt.Sprintf("and %d more", len(changes)-i))
			break
		}
		texts = append(texts, c.String())
	}
	return strings.Join(texts, ", ")
}

// Change is one difference between two schemas.
type Change struct {
	At     string `json:"at"`               // in the data: "/total/amount"; "" is all of it; items of an array are "*"
	Before string `json:"before,omitempty"` // the JSON Schema of this place; empty: none
	After  string `json:"after,omitempty"`
}

// String returns, for example, "/total: {"type":"number"} → {"type":"integer"}".
func (c Change) String() string {
	at := c.At
	at = cmp.Or(at, "/")
	switch {
	case c.Before == "":
		return fmt.Sprintf("%s is new: %s", at, c.After)
	case c.After == "":
		return fmt.Sprintf("%s is gone: %s", at, c.Before)
	}
	return fmt.Sprintf("%s: %s → %s", at, c.Before, c.After)
}

// Diff returns how two versions describe data differently, ordered by the places in the data. Annotations, such as
// descriptions, do not count.
func Diff(before, after *Version) []Change {
	var a, b any
	if json.Unmarshal(before.Schema, &a) != nil || json.Unmarshal(after.Schema, &b) != nil {
		return nil // both were read as JSON when they were loaded
	}
	return diff(nil, "", bareSchema(a), bareSchema(b))
}

// diff appends the changes between two bare schemas.
func diff(to []Change, at string, a, b any) []Change {
	x, xOK := a.(map[string]any)
	y, yOK := b.(map[string]any)
	if !xOK || !yOK {
		if !reflect.DeepEqual(a, b) {
			to = append(to, Change{At: at, Before: schemaText(a), After: schemaText(b)})
		}
		return to
	}
	same := []string{"properties", "items"}
	for word, value := range x {
		if reflect.DeepEqual(value, y[word]) {
			same = append(same, word)
		}
	}
	if own, other := without(x, same...), without(y, same...); len(own)+len(other) > 0 {
		to = append(to, Change{At: at, Before: schemaText(own), After: schemaText(other)})
	}
	p, _ := x["properties"].(map[string]any)
	q, _ := y["properties"].(map[string]any)
	for _, name := range union(p, q) {
		to = diff(to, at+"/"+escapePointer(name), p[name], q[name])
	}
	return diff(to, at+"/*", x["items"], y["items"])
}

// schemaText returns a schema as text, or "" for none.
func schemaText(schema any) string {
	if schema == nil {
		return ""
	}
	text, err := json.Marshal(schema)
	if err != nil {
		return err.Error() // what was read as JSON can be written
	}
	return string(text)
}

// without returns a copy of an object without some members.
func without(o map[string]any, names ...string) map[string]any {
	out := maps.Clone(o)
	for _, name := range names {
		delete(out, name)
	}
	return out
}

// union returns the names in either object, sorted.
func union(a, b map[string]any) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	return slices.Compact(names)
}

// withoutAnnotations returns the value of a keyword without annotations. kind is the kind of the value.
func withoutAnnotations(value any, kind int) any {
	switch v := value.(type) {
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = item
			if kind == schemaList {
				out[i] = bareSchema(item)
			}
		}
		return out
	case map[string]any:
		if kind != schemasByName {
			return bareSchema(v)
		}
		out := map[string]any{}
		for name, item := range v {
			out[name] = bareSchema(item)
		}
		return out
	}
	return value
}

// sorted returns a list of names in order, because the order in "required", "type" and "enum" has no meaning.
func sorted(value any) any {
	list, ok := value.([]any)
	if !ok || slices.ContainsFunc(list, func(v any) bool { _, isText := v.(string); return !isText }) {
		return value
	}
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b any) int { return strings.Compare(a.(string), b.(string)) })
	return list
}

func bareSchema(schema any) any {
	s, ok := schema.(map[string]any)
	if !ok {
		return schema
	}
	out := map[string]any{}
	for word, value := range s {
		kind, known := keywords[word]
		switch {
		case !known || slices.Contains(annotations, word):
		case kind == plainValue:
			out[word] = sorted(value)
		default:
			out[word] = withoutAnnotations(value, kind)
		}
	}
	return out
}
