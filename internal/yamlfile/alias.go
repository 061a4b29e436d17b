package yamlfile

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// maxAliased is how many nodes the aliases of a file may stand for. Each nodeBytes of a text count as one more.
const maxAliased, nodeBytes = 100_000, 64

// ReadBounded is Read for parsers that follow aliases without a limit of their own. It returns no documents if that
// would take too long, or never end.
func ReadBounded(data []byte) (roots []*yaml.Node, mistakes []Error) {
	roots, mistakes = Read(data)
	left := maxAliased
	for _, root := range roots {
		if alias := excessiveAlias(root, &left); alias != nil {
			return nil, append(mistakes, tooManyValues(alias))
		}
	}
	return roots, mistakes
}

// WithoutAliases returns a copy of a tree in which each alias is a copy of its anchor. It returns nil if the aliases
// exceed the limit of ReadBounded.
func WithoutAliases(root *yaml.Node) (*yaml.Node, []Error) {
	if alias := excessiveAlias(root, new(maxAliased)); alias != nil {
		return nil, []Error{tooManyValues(alias)}
	}
	return resolvedCopy(root), nil
}

func resolvedCopy(n *yaml.Node) *yaml.Node {
	c := *Resolve(n)
	c.Content = nil
	for _, child := range Resolve(n).Content {
		c.Content = append(c.Content, resolvedCopy(child))
	}
	return &c
}

func tooManyValues(alias *yaml.Node) Error {
	return mistake(alias.Line, "the alias *%s contains itself, or aliases stand for more than %d values; write the values out. "+
		"Each %d bytes of a text count as a value", alias.Value, maxAliased, nodeBytes)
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
	if *left -= 1 + len(Resolve(n).Value)/nodeBytes; *left < 0 {
		return false
	}
	return !slices.ContainsFunc(Resolve(n).Content, func(child *yaml.Node) bool { return !fits(child, left) })
}
