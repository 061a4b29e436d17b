package yamlfile

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// loneTag matches the beginning of a value with the tag "!", after any anchor.
var loneTag = regexp.MustCompile(`^(&\S+\s+)?!(\s|$)`)

// lostNegations returns a mistake for each value that begins with "! ". YAML reads that as a tag and drops it, which
// inverts a condition. roots are the documents of text.
func lostNegations(text []byte, roots []*yaml.Node) (mistakes []Error) {
	lines := strings.Split(string(text), "\n")
	var visit func(nodes []*yaml.Node)
	visit = func(nodes []*yaml.Node) {
		for _, n := range nodes {
			visit(n.Content)
			if n.Kind != yaml.ScalarNode || n.Line < 1 || n.Line > len(lines) || !strings.Contains(lines[n.Line-1], "!") {
				continue
			}
			if line := []rune(lines[n.Line-1]); n.Column >= 1 && n.Column <= len(line) && loneTag.MatchString(string(line[n.Column-1:])) {
				mistakes = append(mistakes, mistake(n.Line, "a ! before a value is dropped; put the whole value in quotes"))
			}
		}
	}
	visit(roots)
	return mistakes
}
