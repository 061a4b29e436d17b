package process

import (
	"fmt"
	"io"
	"slices"
	"strings"
)

// mermaidWords have a meaning in Mermaid and cannot name a state.
var mermaidWords = []string{"as", "class", "classdef", "click", "default", "direction", "end", "hide", "note", "scale", "state", "style"}

// Graph writes the process as a Mermaid state diagram, which GitHub, GitLab and most editors show.
func (p *Process) Graph(w io.Writer) error {
	_, err := io.WriteString(w, p.Diagram().Mermaid())
	return err
}

// Mermaid returns the diagram as a Mermaid state diagram.
func (d *Diagram) Mermaid() string {
	var text strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&text, "    "+format+"\n", args...) }
	text.WriteString("stateDiagram-v2\n")
	var visited, current []string
	for _, n := range d.Nodes {
		id := node(n.ID)
		if id == startNode {
			continue
		}
		if caption := n.caption(); caption != id {
			line("state %q as %s", caption, id)
		}
		if n.Current {
			current = append(current, id)
		} else if n.Visited {
			visited = append(visited, id)
		}
	}
	for _, e := range d.Edges {
		if e.Label != "" {
			e.Label = ": " + escape(e.Label)
		}
		line("%s --> %s%s", node(e.From), node(e.To), e.Label)
	}
	if visited != nil {
		line("classDef visited stroke-width:3px")
		line("class %s visited", strings.Join(visited, ","))
	}
	if current != nil {
		line("classDef current stroke-width:3px,fill:gold,color:black")
		line("class %s current", strings.Join(current, ","))
	}
	return text.String()
}

// caption returns the label with the numbers of instances.
func (n *DiagramNode) caption() string {
	switch {
	case n.Stuck > 0:
		return fmt.Sprintf("%s (%d, %d stuck)", n.Label, n.Instances, n.Stuck)
	case n.Instances > 0:
		return fmt.Sprintf("%s (%d)", n.Label, n.Instances)
	}
	return n.Label
}

// node returns the ID of a state.
func node(name string) string {
	if name == ToCompleted || name == undoneNode {
		return startNode // Mermaid has one symbol for the start and all ends
	}
	if slices.Contains(mermaidWords, name) {
		return name + "_"
	}
	return name
}

// escape replaces characters that Mermaid or a browser would interpret by their codes.
func escape(label string) string {
	var out strings.Builder
	for _, r := range strings.Join(strings.Fields(label), " ") {
		if strings.ContainsRune(`:;#<>&"{}\`+"`%", r) {
			fmt.Fprintf(&out, "#%d;", r)
			continue
		}
		out.WriteRune(r)
	}
	return out.String()
}
