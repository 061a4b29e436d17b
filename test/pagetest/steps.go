package pagetest

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// interrupt is the line that stands for Ctrl-C in a background block.
const interrupt = "^C"

// Step is a command of a console block with the output that the page shows.
type Step struct {
	Line int // from 1
	// Command is the text after "$ ". In a background block it can also be "^C", or empty for further output.
	Command string
	Output  []string

	outputLine int // where Output begins, from 1
}

// parseSteps splits the lines of a console block. first is the number of the first of them.
func parseSteps(lines []string, first int, background bool) ([]Step, error) {
	var steps []Step
	if background && (len(lines) == 0 || !strings.HasPrefix(lines[0], "$ ") && lines[0] != interrupt) {
		steps = append(steps, Step{Line: first, outputLine: first})
	}
	for i := 0; i < len(lines); i++ {
		command, isCommand := strings.CutPrefix(lines[i], "$ ")
		switch {
		case isCommand || background && command == interrupt:
			line := first + i
			for incomplete(command) {
				if i++; i == len(lines) {
					return nil, fmt.Errorf("the command in line %d does not end", line)
				}
				command += "\n" + lines[i]
			}
			steps = append(steps, Step{Line: line, Command: command, outputLine: first + i + 1})
		case len(steps) == 0:
			return nil, errors.New(`a console block begins with "$ "`)
		default:
			last := &steps[len(steps)-1]
			last.Output = append(last.Output, lines[i])
		}
	}
	return steps, nil
}

var (
	hereDocument = regexp.MustCompile(`^<<-? *['"]?(\w+)['"]?`)
	keyword      = regexp.MustCompile(`(?m)(?:^|;)\s*(do|done|if|fi)\b`)
	openEnd      = regexp.MustCompile(`(\||&&)\s*$`)
)

// incomplete reports whether a shell would ask for another line of the command.
func incomplete(command string) bool {
	code, closed := unquoted(command)
	depth := strings.Count(code, "(") + strings.Count(code, "{") - strings.Count(code, ")") - strings.Count(code, "}")
	for _, found := range keyword.FindAllStringSubmatch(code, -1) {
		if found[1] == "do" || found[1] == "if" {
			depth++
		} else {
			depth--
		}
	}
	return !closed || depth > 0 || openEnd.MatchString(code)
}

// unquoted returns a command without its quoted text, comments and here-documents. closed is false if the command ends
// within quotes, within a here-document or with a backslash.
func unquoted(command string) (code string, closed bool) {
	var (
		out       []byte
		quote     byte
		delimiter string // of the here-document that begins in the next line
	)
	for i := 0; i < len(command); i++ {
		switch c, rest := command[i], command[i:]; {
		case c == '\\' && quote != '\'':
			if i++; i == len(command) {
				return "", false
			}
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '\'' || c == '"':
			quote, out = c, append(out, '_')
		case c == '#' && (i == 0 || command[i-1] == ' ' || command[i-1] == '\n'):
			comment, _, _ := strings.Cut(rest, "\n")
			i += len(comment) - 1
		case strings.HasPrefix(rest, "<<<"):
			i += 2
		case hereDocument.MatchString(rest):
			found := hereDocument.FindStringSubmatch(rest)
			delimiter = found[1]
			i += len(found[0]) - 1
		case c == '\n' && delimiter != "":
			lines := strings.Split(rest, "\n")
			end := slices.Index(lines, delimiter)
			if end < 0 {
				return "", false
			}
			i += len(strings.Join(lines[:end+1], "\n")) - 1
			delimiter = ""
		default:
			out = append(out, c)
		}
	}
	return string(out), quote == 0 && delimiter == ""
}
