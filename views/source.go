package views

import (
	"cmp"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

// sourceMax is the maximum size of a definition's Source, in bytes. Views that people write are far smaller.
const sourceMax = 256 << 10

// sourceOf returns a text that Parse reads as the same definition: the view's part of its file, without comments, and
// with the contents of its aliases. It returns "" if that part is too large or is not valid YAML by itself.
func sourceOf(n *yaml.Node) string {
	own := standalone(n)
	if own == nil {
		return ""
	}
	text, err := yamlfile.Write(own)
	if err != nil || len(text) > sourceMax {
		return ""
	}
	return string(text)
}

// withoutKey returns a mapping without one of its keys. It does not change n.
func withoutKey(n *yaml.Node, key string) *yaml.Node {
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			rest := *n
			rest.Content = slices.Concat(n.Content[:i], n.Content[i+2:])
			return &rest
		}
	}
	return n
}

// RepairSource returns the Source of the definition that a stored Source was made from. Earlier releases stored some
// folded scalars (>) with other line breaks, which changes the hash of the view. They also stored the keys of
// yamlfile.WithoutRetired. Any other text is returned unchanged.
func RepairSource(stored string) string {
	root := yamlfile.Repair([]byte(stored))
	changed := root != nil
	if !changed {
		roots, mistakes := yamlfile.ReadBounded([]byte(stored))
		if len(roots) != 1 || len(mistakes) > 0 {
			return stored
		}
		root = roots[0]
	}
	if rest, _ := yamlfile.WithoutRetired(root); changed || rest != root {
		return cmp.Or(sourceOf(rest), stored)
	}
	return stored
}

// standalone returns a copy of a node that does not refer to the rest of its document. It returns nil if the copy would
// have more nodes than a text of sourceMax bytes can have.
func standalone(n *yaml.Node) *yaml.Node {
	left := sourceMax
	var copied func(n *yaml.Node) *yaml.Node
	copied = func(n *yaml.Node) *yaml.Node {
		if left--; left < 0 {
			return nil
		}
		n = yamlfile.Resolve(n)
		own := &yaml.Node{Kind: n.Kind, Style: n.Style, Tag: n.Tag, Value: n.Value}
		if yamlfile.IsNull(own) {
			own.Value, own.Style = "null", 0 // in some places an empty value would be read as text
		}
		for _, child := range n.Content {
			c := copied(child)
			if c == nil {
				return nil
			}
			own.Content = append(own.Content, c)
		}
		return own
	}
	return copied(n)
}
