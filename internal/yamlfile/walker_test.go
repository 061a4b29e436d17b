package yamlfile

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
)

func TestPairs(t *testing.T) {
	for _, c := range []struct{ text, visited, problems string }{
		{"name: &n a\nsize: *n", "name=a size=a", ""},
		{"name: a\nsize: b\nname: c", "name=a size=b", `f:3: "name" is set twice, first on line 1`},
		{"nme: a\nsize: b", "size=b", `f:1: a thing has no "nme" (did you mean "name"?); it has name, size`},
		{"name: &size a\n*size : b\n[x]: c", "name=a", "f:2: a key must be a word\nf:3: a key must be a word"},
		{"name:\nsize: [1]", "name= size=", "f:1: name is empty, or not a text\nf:2: size is empty, or not a text"},
		{"[name]", "", "f:1: a thing must be a mapping of name, size"},
		{"&a {name: *a}", "", "f:1: YAML: the alias *a contains itself, or aliases stand for more than 100000 values; write the values out. Each 64 bytes of a text count as a value"},
	} {
		w := &Walker{File: "f"}
		var visited []string
		for _, root := range w.Documents([]byte(c.text)) {
			keys := w.Pairs(root, "a thing", []string{"name", "size"}, func(key, value *yaml.Node) {
				visited = append(visited, key.Value+"="+w.Text(value, key.Value))
			})
			if len(keys) != len(visited) {
				t.Errorf("%q: returned %v, and visited %v", c.text, keys, visited)
			}
		}
		if got, problems := strings.Join(visited, " "), diag.Lines(w.Problems); got != c.visited || problems != c.problems {
			t.Errorf("%q: visited %q, want %q; problems:\n%s\nwant:\n%s", c.text, got, c.visited, problems, c.problems)
		}
	}
}

func TestCountData(t *testing.T) {
	w, n := &Walker{}, &yaml.Node{Line: 1}
	if w.CountData(n, "data", MaxDepth+1) || len(w.Problems) != 1 {
		t.Errorf("too deep: %v", w.Problems)
	}
	w, accepted := &Walker{}, 0
	for range MaxMembers + 10 {
		if w.CountData(n, "data", MaxDepth) {
			accepted++
		}
	}
	if accepted != MaxMembers || len(w.Problems) != 1 {
		t.Errorf("%d members are accepted, with the problems %v", accepted, w.Problems)
	}
}
