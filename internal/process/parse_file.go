package process

import (
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

// maxAliased is how many YAML nodes the aliases of a file may stand for.
const maxAliased = 100_000

// documents returns the documents of a file. It returns none if following the aliases would take too long, or never
// end.
func (p *parser) documents(data []byte) []*yaml.Node {
	roots, mistakes := yamlfile.Read(data)
	for _, m := range mistakes {
		p.addf(max(m.Line, 1), "YAML: %s", m.Text)
	}
	left := maxAliased
	for _, root := range roots {
		if alias := excessiveAlias(root, &left); alias != nil {
			p.addf(alias.Line, "the alias *%s contains itself, or aliases stand for more than %d values; write the values out",
				alias.Value, maxAliased)
			return nil
		}
	}
	return roots
}

// excessiveAlias subtracts the nodes that aliases stand for from left. It returns the alias at which none is left, or
// nil.
func excessiveAlias(n *yaml.Node, left *int) *yaml.Node {
	if n.Kind == yaml.AliasNode && !fits(n, left) {
		return n
	}
	for _, child := range n.Content {
		if alias := excessiveAlias(child, left); alias != nil {
			return alias
		}
	}
	return nil
}

// fits subtracts a node and all below it from left, and reports whether that stays positive.
func fits(n *yaml.Node, left *int) bool {
	if *left--; *left < 0 {
		return false
	}
	for _, child := range resolve(n).Content {
		if !fits(child, left) {
			return false
		}
	}
	return true
}
