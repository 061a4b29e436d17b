package pagetest

import (
	"regexp"
	"slices"
	"strings"
)

const (
	anyLines = "..."
	anyText  = "…"
)

// Expected is the output that a page shows, prepared for comparisons.
type Expected struct {
	lines []*regexp.Regexp // nil stands for any lines
}

// Expect prepares the lines that a page shows.
func Expect(shown []string) Expected {
	shown = trimLines(shown)
	// The width of a value that varies moves the columns of a table, with their headings and rules.
	elastic := slices.ContainsFunc(shown, func(line string) bool { return len(Variable(line)) > 0 })
	var e Expected
	for _, line := range shown {
		if strings.TrimSpace(line) == anyLines {
			e.lines = append(e.lines, nil)
		} else {
			e.lines = append(e.lines, linePattern(line, elastic))
		}
	}
	return e
}

// Matches reports whether the output is the expected one.
func (e Expected) Matches(output []string) bool { return e.difference(output) < 0 }

// difference returns the index of the first expected line that the output lacks, or -1 if the output matches. It
// returns the number of expected lines if the output has more.
func (e Expected) difference(output []string) int {
	output = trimLines(output)
	// ends[n] is true if the expected lines so far match the first n lines of the output.
	ends := make([]bool, len(output)+1)
	ends[0] = true
	for i, pattern := range e.lines {
		next := make([]bool, len(ends))
		for n := range ends {
			if pattern == nil {
				next[n] = ends[n] || n > 0 && next[n-1]
			} else {
				next[n] = n > 0 && ends[n-1] && pattern.MatchString(output[n-1])
			}
		}
		if ends = next; !slices.Contains(ends, true) {
			return i
		}
	}
	if !ends[len(output)] {
		return len(e.lines)
	}
	return -1
}

// findIn looks for the expected lines in their order, with any lines between them. It returns the number of lines up
// to the last one found, and the index of the first expected line that is missing, or -1.
func (e Expected) findIn(output []string) (used, missing int) {
	output = trimLines(output)
	for i, pattern := range e.lines {
		if pattern == nil {
			continue
		}
		n := slices.IndexFunc(output[used:], pattern.MatchString)
		if n < 0 {
			return used, i
		}
		used += n + 1
	}
	return used, -1
}

// trailingZeros finds the zeros at the end of a decimal number that stands alone or in JSON.
var trailingZeros = regexp.MustCompile(`(?m)(^|":|[ \[,\t])(-?\d+)(?:\.0+|(\.\d*[1-9])0+)\b`)

// sameForJQ reports whether the output of a step with jq matches without trailing zeros. jq 1.6 prints 88.80 as 88.8,
// and later versions print it unchanged.
func sameForJQ(s Step, output []string) bool {
	short := func(lines []string) []string {
		return strings.Split(trailingZeros.ReplaceAllString(strings.Join(lines, "\n"), "$1$2$3"), "\n")
	}
	return strings.Contains(s.Command, "jq ") && Expect(short(s.Output)).Matches(short(output))
}

var (
	padding = regexp.MustCompile(` +`)
	rule    = regexp.MustCompile(`-{3,}`)
)

// linePattern returns the pattern for the lines that are equal to line, except for the values that vary.
func linePattern(line string, elastic bool) *regexp.Regexp {
	literal := func(text string) string {
		text = padding.ReplaceAllString(regexp.QuoteMeta(text), " +")
		if elastic {
			text = rule.ReplaceAllString(text, "-{3,}")
		}
		return text
	}
	end := len(line) - len(strings.TrimLeft(line, " "))
	pattern := line[:end]
	if elastic {
		pattern = " *"
	}
	for _, span := range Variable(line) {
		pattern += literal(line[end:span.Start]) + "(?:" + span.pattern + ")"
		end = span.End
	}
	return regexp.MustCompile("^" + pattern + literal(line[end:]) + "$")
}

// trimLines removes what a reader cannot see: spaces at the end of each line, and empty lines at the end.
func trimLines(lines []string) []string {
	trimmed := make([]string, len(lines))
	for i, line := range lines {
		trimmed[i] = strings.TrimRight(line, " \t\r")
	}
	for len(trimmed) > 0 && trimmed[len(trimmed)-1] == "" {
		trimmed = trimmed[:len(trimmed)-1]
	}
	return trimmed
}
