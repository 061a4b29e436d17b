package yamlfile

import "go.yaml.in/yaml/v3"

// maxAliased is how many nodes the aliases of a file may stand for.
const maxAliased = 100_000

// ReadBounded is Read for parsers that follow aliases without a limit of their own. It returns no documents if that
// would take too long, or never end.
func ReadBounded(data []byte) (roots []*yaml.Node, mistakes []Error) {
	roots, mistakes = Read(data)
	left := maxAliased
	for _, root := range roots {
		if alias := excessiveAlias(root, &left); alias != nil {
			return nil, append(mistakes, mistake(alias.Line,
				"the alias *%s contains itself, or aliases stand for more than %d values; write the values out", alias.Value, maxAliased))
		}
	}
	return roots, mistakes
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
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	for _, child := range n.Content {
		if !fits(child, left) {
			return false
		}
	}
	return true
}
