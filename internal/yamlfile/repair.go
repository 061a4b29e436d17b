package yamlfile

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// lineBreaks has the characters that end a line of YAML.
const lineBreaks = "\n\r\u0085\u2028\u2029"

func hasBreak(s string) bool { return strings.ContainsAny(s, lineBreaks) }

var (
	// line matches one line with its end.
	line = regexp.MustCompile("[^" + lineBreaks + "]*[" + lineBreaks + "]?")
	// foldedHeader matches the end of the line that begins a folded scalar.
	foldedHeader = regexp.MustCompile(`>([1-9]?[+-]?\n)$`)
)

// Repair reads a text without comments that the YAML encoder wrote, and returns the nodes that the encoder was given.
// It returns nil if the text is not valid, or if it is read as these nodes anyway.
//
// In a folded scalar, the encoder must add a line break between two lines that are both not indented. Instead it adds
// one after every line that is not indented, or none if the first line is indented. So Repair reads such scalars as
// literal ones, and removes the added breaks.
func Repair(text []byte) *yaml.Node {
	root, err := decode(text)
	if err != nil {
		return nil
	}
	lines := line.FindAllString(string(text), -1)
	nodes := flatten(nil, root)
	for _, n := range nodes {
		if n.Style&yaml.FoldedStyle != 0 && n.Line <= len(lines) {
			lines[n.Line-1] = foldedHeader.ReplaceAllString(lines[n.Line-1], "|$1")
		}
	}
	literal, err := decode([]byte(strings.Join(lines, "")))
	if err != nil {
		return nil
	}
	changed := false
	for i, written := range flatten(nil, literal) {
		if i < len(nodes) && nodes[i].Style&yaml.FoldedStyle != 0 {
			value := withoutAddedBreaks(written.Value)
			changed = changed || value != nodes[i].Value
			nodes[i].Value = value
		}
	}
	if !changed {
		return nil
	}
	return root
}

// flatten appends the nodes of a tree in the order of their text.
func flatten(nodes []*yaml.Node, n *yaml.Node) []*yaml.Node {
	nodes = append(nodes, n)
	for _, child := range n.Content {
		nodes = flatten(nodes, child)
	}
	return nodes
}

// withoutAddedBreaks returns the value of a folded scalar from the lines that the encoder wrote for it.
func withoutAddedBreaks(written string) string {
	if isIndented(strings.TrimLeft(written, lineBreaks)) {
		return written
	}
	var value strings.Builder
	added := false
	for _, l := range line.FindAllString(written, -1) {
		if !added || l != "\n" {
			value.WriteString(l)
		}
		added = l != "\n" && strings.HasSuffix(l, "\n") && !isIndented(l)
	}
	return value.String()
}

func isIndented(s string) bool { return strings.HasPrefix(s, " ") || strings.HasPrefix(s, "\t") }
