package yamlfile

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// loneTag matches the beginning of a value with the tag "!", after any anchor.
var loneTag = regexp.MustCompile(`^(&[^\s,]+\s+)?!(\s|$)`)

// lostNegations returns a mistake for each value that begins with "! ". YAML reads that as a tag and drops it, which
// inverts a condition. roots are the documents of text.
func lostNegations(text []byte, roots []*yaml.Node) (mistakes []Error) {
	lines := strings.Split(string(text), "\n")
	current := 0      // the line of the last value; a line can have thousands of them
	var columns []int // where its characters begin; empty if it has no "!"
	var visit func(nodes []*yaml.Node)
	visit = func(nodes []*yaml.Node) {
		for _, n := range nodes {
			visit(n.Content)
			if n.Kind != yaml.ScalarNode || n.Line < 1 || n.Line > len(lines) {
				continue
			}
			line := lines[n.Line-1]
			if n.Line != current {
				if current, columns = n.Line, columns[:0]; strings.Contains(line, "!") {
					for at := range line {
						columns = append(columns, at)
					}
				}
			}
			if n.Column >= 1 && n.Column <= len(columns) && loneTag.MatchString(line[columns[n.Column-1]:]) {
				mistakes = append(mistakes, mistake(n.Line, "a ! before a value is dropped; put the whole value in quotes"))
			}
		}
	}
	visit(roots)
	return mistakes
}
