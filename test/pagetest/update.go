package pagetest

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// change is the real output of a step that shows another one.
type change struct {
	block  Block
	step   Step
	output []string
}

// store writes the page with the changes, which are in the order of its lines.
func (p *Page) store(changes []change) error {
	if len(changes) == 0 {
		return nil
	}
	current, err := os.ReadFile(p.Path)
	if err != nil {
		return err
	}
	if string(current) != strings.Join(p.lines, "\n") {
		return fmt.Errorf("%s was edited while it ran, so it is not updated", p.Path)
	}
	lines := slices.Clone(p.lines)
	for _, c := range slices.Backward(changes) {
		first := c.step.outputLine - 1
		lines = slices.Replace(lines, first, first+len(trimLines(c.step.Output)), c.lines()...)
	}
	return os.WriteFile(p.Path, []byte(strings.Join(lines, "\n")), 0o600)
}

// lines returns the new lines of the page. An old line stays where it matches, so that its "…" is kept.
func (c change) lines() []string {
	old := trimLines(c.step.Output)
	var lines []string
	for _, line := range c.output {
		if i := slices.IndexFunc(old, func(o string) bool { return linePattern(o, false).MatchString(line) }); i >= 0 {
			line = old[i]
			old = slices.Delete(old, i, i+1)
		}
		if line != "" {
			line = c.block.indent + line
		}
		lines = append(lines, line)
	}
	return lines
}
