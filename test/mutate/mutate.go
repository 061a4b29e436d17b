// Package mutate changes the structure of YAML and JSON documents at random. The results are well-formed, so they reach
// the code behind a parser. Unlike `go test -fuzz`, this needs no instrumented build.
package mutate

import (
	"encoding/json"
	"iter"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/test/testplan"
)

// oddValues replace nodes, as do the nodes of all examples.
var oddValues = `[null, "", " ", [], {}, [null], [[]], [{}], {"": null}, true, 0, -1, 0.5, 2147483648, 9223372036854775807,
	18446744073709551616, 1e308, "\0", "a.b.c", ".", "*", "%zz", "'", "é😀", "-1s", "0s", "999999999d", "1 / 0", "null", "[]", "{}", ` +
	strings.Repeat("long", 500) + "]"

// Mutants yields count changed examples as JSON, which is also YAML, each with the index of its example. If
// LANTERNIST_MUTANTS_FOR has a duration, it continues for that time.
func Mutants(t testing.TB, count int, examples []string) iter.Seq2[int, string] {
	t.Helper()
	m := &mutator{Rand: rand.New(rand.NewPCG(testplan.Seed(t), 0)), odd: parse(t, oddValues).Content[0].Content}
	var roots []*yaml.Node
	for _, text := range examples {
		root := parse(t, text)
		roots, m.donors = append(roots, root), append(m.donors, places(root)...)
	}
	var end time.Time
	if text := os.Getenv("LANTERNIST_MUTANTS_FOR"); text != "" {
		length, err := time.ParseDuration(text)
		if err != nil {
			t.Fatalf("LANTERNIST_MUTANTS_FOR: %v", err)
		}
		end = time.Now().Add(length)
	}
	return func(yield func(int, string) bool) {
		n := 0
		for ; n < count || time.Now().Before(end); n++ {
			i := m.IntN(len(roots))
			root := clone(roots[i])
			m.change(root)
			if m.IntN(3) == 0 {
				m.change(root)
			}
			if !yield(i, asJSON(root.Content[0])) {
				break
			}
		}
		t.Logf("%d mutants of %d examples", n, len(roots))
	}
}

func parse(t testing.TB, text string) *yaml.Node {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		t.Fatalf("%v in:\n%s", err, text)
	}
	return &document
}

// place is an item of a list, a key with its value, or the root of a document.
type place struct {
	parent   *yaml.Node
	from, to int // in the parent's content
}

func (p place) nodes() []*yaml.Node { return p.parent.Content[p.from:p.to] }
func (p place) value() *yaml.Node   { return p.parent.Content[p.to-1] }
func (p place) hasKey() bool        { return p.parent.Kind == yaml.MappingNode }

func places(n *yaml.Node) (all []place) {
	width := 1
	if n.Kind == yaml.MappingNode {
		width = 2
	}
	for i := 0; i < len(n.Content); i += width {
		p := place{n, i, i + width}
		all = append(append(all, p), places(p.value())...)
	}
	return all
}

type mutator struct {
	*rand.Rand
	odd    []*yaml.Node
	donors []place
}

func pick[T any](m *mutator, list []T) T { return list[m.IntN(len(list))] }

// change replaces, wraps, removes, repeats, renames or adds one node.
func (m *mutator) change(root *yaml.Node) {
	p := pick(m, places(root))
	switch kind := m.IntN(10); {
	case kind < 2 || p.parent == root:
		*p.value() = *clone(pick(m, m.odd))
	case kind == 2:
		*p.value() = *clone(pick(m, m.donors).value())
	case kind == 3:
		*p.value() = yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{clone(p.value())}}
	case kind == 4:
		p.parent.Content = slices.Delete(p.parent.Content, p.from, p.to)
	case kind == 5 || !p.hasKey():
		for i := range pick(m, []int{1, 1, 2, 20, 120}) {
			again := clone(&yaml.Node{Content: p.nodes()}).Content
			if p.hasKey() {
				again[0].Value += strconv.Itoa(i)
			}
			p.parent.Content = append(p.parent.Content, again...)
		}
	case kind == 6:
		p.nodes()[0].Value = pick(m, []*yaml.Node{pick(m, m.odd), pick(m, m.donors).nodes()[0]}).Value
	default:
		m.borrow(p)
	}
}

// borrow sets a key from another mapping that has the key of p. Such a key is often valid beside p.
func (m *mutator) borrow(p place) {
	similar := []*yaml.Node{p.parent}
	for _, d := range m.donors {
		if d.hasKey() && d.nodes()[0].Value == p.nodes()[0].Value {
			similar = append(similar, d.parent)
		}
	}
	pair := pick(m, slices.Collect(slices.Chunk(clone(pick(m, similar)).Content, 2)))
	for own := range slices.Chunk(p.parent.Content, 2) {
		if own[0].Value == pair[0].Value {
			own[1] = pair[1]
			return
		}
	}
	p.parent.Content = append(p.parent.Content, pair...)
}

func clone(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	c := *n
	c.Content = nil
	for _, child := range n.Content {
		c.Content = append(c.Content, clone(child))
	}
	return &c
}

func asJSON(n *yaml.Node) string {
	var parts []string
	switch {
	case n.Kind == yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			parts = append(parts, quote(pair[0].Value)+": "+asJSON(pair[1]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case n.Kind == yaml.SequenceNode:
		for _, item := range n.Content {
			parts = append(parts, asJSON(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case n.Tag == "!!null":
		return "null"
	case n.Tag != "!!str" && json.Valid([]byte(n.Value)):
		return n.Value
	}
	return quote(n.Value)
}

func quote(text string) string {
	quoted, _ := json.Marshal(text) // a string has no error
	return string(quoted)
}
