package pagetest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// tailLines is how many lines of each background command a failure shows.
const tailLines = 15

// mismatch describes an output that lacks the expected line with the index missing.
func mismatch(s Step, missing int, output []string) error {
	return fmt.Errorf("the output differs at line %d of the page%s%s",
		s.outputLine+missing, section("the page shows", s.Output, missing), section("the real output", output, -1))
}

// tails returns the last lines of each background command.
func (r *run) tails() string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(r.terminals)) {
		t := r.terminals[name]
		state := "running"
		if t.ended() {
			state = t.cmd.ProcessState.String()
		}
		text, err := t.output()
		if err != nil {
			text = err.Error()
		}
		lines := r.shown(text)
		b.WriteString(section(fmt.Sprintf("the end of %s (%s)", name, state), lines[max(0, len(lines)-tailLines):], -1))
	}
	return b.String()
}

// section returns lines under a heading. The line with the index marked gets an arrow.
func section(heading string, lines []string, marked int) string {
	var b strings.Builder
	b.WriteString("\n--- " + heading + ":")
	for i, line := range lines {
		if i == marked {
			b.WriteString("\n> " + line)
		} else {
			b.WriteString("\n  " + line)
		}
	}
	return b.String()
}
