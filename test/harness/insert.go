package harness

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

// Setting is one value of a file.
type Setting struct {
	Path  string // keys, separated by dots
	Value string // YAML on one line
}

// Add inserts the settings that a text does not name, in each of its documents. A setting becomes the last one of a
// block, or the first one between braces. A section that is not a mapping is left for the daemon to refuse.
func Add(text string, settings ...Setting) (string, error) {
	roots, err := parse(text)
	if err != nil {
		return "", err
	}
	for _, s := range settings {
		path := strings.Split(s.Path, ".")
		for _, root := range slices.Backward(roots) { // an insertion moves the nodes after it
			if root.Kind == yaml.MappingNode {
				text = insert(text, root, path, s.Value)
			}
		}
		if roots, err = parse(text); err != nil {
			return "", fmt.Errorf("add %s: %w", s.Path, err)
		}
	}
	return text, nil
}

// parse returns the documents of a text. It replaces a list by its items.
func parse(text string) (roots []*yaml.Node, err error) {
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return roots, nil
		case err != nil:
			return nil, fmt.Errorf("%w, in:\n%s", err, text)
		}
		roots = append(roots, yamlfile.Items(document.Content[0])...)
	}
}

// insert returns the text with a value at a path below n, unless the path exists.
func insert(text string, n *yaml.Node, path []string, value string) string {
	if len(path) == 0 {
		return text
	}
	entry := strings.Join(path, ": {") + ": " + value + strings.Repeat("}", len(path)-1)
	lines := strings.SplitAfter(text, "\n")
	at := len(strings.Join(lines[:n.Line-1], "")) + len(string([]rune(lines[n.Line-1])[:n.Column-1]))
	switch {
	case yamlfile.IsNull(n):
		return text[:at] + " {" + entry + "}" + text[at+len(n.Value):]
	case n.Kind != yaml.MappingNode:
		return text
	case yamlfile.Find(n, path[0]) != nil:
		return insert(text, yamlfile.Find(n, path[0]), path[1:], value)
	case n.Style&yaml.FlowStyle != 0:
		return text[:at] + strings.Replace(text[at:], "{", "{"+entry+", ", 1)
	}
	indent := strings.Repeat(" ", n.Content[0].Column-1)
	for len(n.Content) > 0 {
		n = n.Content[len(n.Content)-1]
	}
	end := n.Line
	for end < len(lines) && !endsBlock(lines[end], indent) {
		end++
	}
	before := strings.TrimSuffix(strings.Join(lines[:end], ""), "\n")
	return before + "\n" + indent + entry + "\n" + strings.Join(lines[end:], "")
}

// endsBlock reports whether a line is outside a mapping whose keys have the indent.
func endsBlock(line, indent string) bool {
	if rest := strings.TrimSpace(line); rest == "" || strings.ContainsAny(rest[:1], "#]}") {
		return false
	}
	return !strings.HasPrefix(line, indent) || strings.HasPrefix(line, "---") || strings.HasPrefix(line, "...")
}
