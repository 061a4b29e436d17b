package yamlfile

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
)

// Limits of the parts of a definition that can nest: the fields of views, and the data of events and calls.
const (
	MaxDepth   = 16
	MaxMembers = 10_000 // in one file. What an alias repeats is counted each time
)

// Walker reads the nodes of one file of definitions. It records each mistake and continues, so that one run finds all.
// The nodes that it returns or passes on are never aliases.
type Walker struct {
	File     string // for messages
	Stored   bool   // the daemon has stored the text, and no user can correct it
	Problems diag.List
	// UnknownKey returns the message about a key that a mapping cannot have. Default: it lists the known keys.
	UnknownKey func(what, key string, known []string) string

	members int // of data, read so far
}

// Addf records a mistake in a line.
func (w *Walker) Addf(line int, format string, args ...any) {
	w.Problems.Addf(w.File, line, format, args...)
}

// Documents returns the root of each document of a file. It returns none if the aliases exceed their limit, so the
// caller may follow all of them.
func (w *Walker) Documents(data []byte) []*yaml.Node {
	roots, mistakes := ReadBounded(data)
	for _, m := range mistakes {
		w.Addf(max(m.Line, 1), "YAML: %s", m.Text)
	}
	for i := range roots {
		roots[i] = Resolve(roots[i])
	}
	return roots
}

// Pairs calls visit for each key of a mapping, and returns the keys that it has visited. what names the mapping in
// messages. known are the allowed keys; nil allows any. Keys that are unknown, repeated or not scalars are mistakes.
func (w *Walker) Pairs(n *yaml.Node, what string, known []string, visit func(key, value *yaml.Node)) map[string]bool {
	if n.Kind != yaml.MappingNode {
		if known == nil {
			w.Addf(n.Line, "%s must be a mapping", what)
		} else {
			w.Addf(n.Line, "%s must be a mapping of %s", what, strings.Join(known, ", "))
		}
		return nil
	}
	visited, firstLine := map[string]bool{}, map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if key.Kind != yaml.ScalarNode {
			w.Addf(key.Line, "a key must be a word")
			continue
		}
		if line, repeated := firstLine[key.Value]; repeated {
			w.Addf(key.Line, "%q is set twice, first on line %d", key.Value, line)
			continue
		}
		firstLine[key.Value] = key.Line
		if known != nil && !slices.Contains(known, key.Value) {
			w.Addf(key.Line, "%s", w.unknownKey(what, key.Value, known))
			continue
		}
		visited[key.Value] = true
		visit(key, Resolve(n.Content[i+1]))
	}
	return visited
}

func (w *Walker) unknownKey(what, key string, known []string) string {
	if w.UnknownKey != nil {
		return w.UnknownKey(what, key, known)
	}
	return fmt.Sprintf("%s has no %q%s; it has %s", what, key, diag.Suggestion(key, known), strings.Join(known, ", "))
}

// Text returns a scalar that is not empty. Any other node is a mistake, and results in "".
func (w *Walker) Text(n *yaml.Node, what string) string {
	if !IsText(n) {
		w.Addf(n.Line, "%s is empty, or not a text", what)
		return ""
	}
	return n.Value
}

// CountData counts a member of the data of an event or a call, and reports whether it is within MaxDepth and
// MaxMembers. If not, that is a mistake, and the caller must not read the member.
func (w *Walker) CountData(n *yaml.Node, what string, depth int) bool {
	if w.members++; depth <= MaxDepth && w.members <= MaxMembers {
		return true
	}
	if w.members <= MaxMembers+1 {
		w.Addf(n.Line, "%s is nested more than %d deep, or the file has more than %d members of data", what, MaxDepth, MaxMembers)
	}
	return false
}

// Resolve follows an alias.
func Resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// Items returns the items of a list. Any other node is the only item.
func Items(n *yaml.Node) []*yaml.Node {
	if n.Kind != yaml.SequenceNode {
		return []*yaml.Node{n}
	}
	items := make([]*yaml.Node, len(n.Content))
	for i, item := range n.Content {
		items[i] = Resolve(item)
	}
	return items
}

// Find returns the value of a key. It returns nil if n is nil, is not a mapping or lacks the key.
func Find(n *yaml.Node, key string) *yaml.Node {
	for i := 0; n != nil && n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return Resolve(n.Content[i+1])
		}
	}
	return nil
}

// IsNull reports whether a node has no value.
func IsNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// IsText reports whether a node is a scalar that is neither null nor empty.
func IsText(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Value != "" && !IsNull(n) }
