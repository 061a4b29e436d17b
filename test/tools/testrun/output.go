package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Limits of the output of one failed test. The record has all of it.
const (
	messagesMax     = 30   // half from the beginning, half from the end
	messageLinesMax = 30   // of one message, in the same way
	crashLinesMax   = 60   // from the beginning
	logLinesMax     = 10   // from the end
	lineBytesMax    = 1000 // of a line
	logBytesMax     = 300  // of a line of a log, and of a headline
)

var (
	frameLine   = regexp.MustCompile(`^\s*(=== (RUN|PAUSE|CONT|NAME)|--- (PASS|FAIL|SKIP):) |^(PASS|FAIL)$|^(ok  |FAIL)\t.*\ds$`)
	messageLine = regexp.MustCompile(`^ +[\w.-]+\.go:\d+:( |$)`)
	logLine     = regexp.MustCompile(`^\s*([\w.-]+\.go:\d+: )?((time=\S+ )?level=[A-Z]+ |\{"time":.*"level":)`)
	crashLine   = regexp.MustCompile(`^(panic: |fatal error: |SIGQUIT: |WARNING: DATA RACE|goleak: )`)
)

// output is the output of a test, sorted by how well it explains a failure.
type output struct {
	messages [][]string // of t.Error, t.Log and the like; the first line of each has file:line
	crash    []string   // a panic with its stacks
	log      []string   // lines of slog, also from within messages, and all other lines
}

func parseOutput(text string) (o output) {
	inMessage := false
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		switch {
		case frameLine.MatchString(line):
		case len(o.crash) > 0 || crashLine.MatchString(line):
			o.crash = append(o.crash, line)
		case inMessage && strings.HasPrefix(line, "        ") && !logLine.MatchString(line):
			o.messages[len(o.messages)-1] = append(o.messages[len(o.messages)-1], line)
		case messageLine.MatchString(line) && !logLine.MatchString(line):
			o.messages, inMessage = append(o.messages, []string{line}), true
		case strings.TrimSpace(line) != "":
			o.log = append(o.log, line)
			inMessage = inMessage && strings.HasPrefix(line, "        ")
		}
	}
	return o
}

// excerpt returns the lines to print for a failure: messages first, then a panic, then the end of the log.
func (o output) excerpt() string {
	var b strings.Builder
	write := func(lines []string, limit int) {
		for _, line := range lines {
			b.WriteString(shorten(line, limit) + "\n")
		}
	}
	for _, message := range bothEnds(o.messages, messagesMax, func(n int) []string { return []string{leftOut(n, "messages")} }) {
		write(bothEnds(message, messageLinesMax, func(n int) string { return leftOut(n, "lines") }), lineBytesMax)
	}
	write(o.crash[:min(len(o.crash), crashLinesMax)], lineBytesMax)
	if n := len(o.crash) - crashLinesMax; n > 0 {
		b.WriteString(leftOut(n, "lines of stacks") + "\n")
	}
	if n := len(o.log) - logLinesMax; n > 0 {
		b.WriteString(leftOut(n, "earlier lines of the log") + "\n")
	}
	write(o.log[max(0, len(o.log)-logLinesMax):], logBytesMax)
	return b.String()
}

// headline returns one line for the list of failures. go test does not distinguish t.Error from t.Log, so it has the
// first lines of the last messages: a failed assertion is often followed by the messages of a cleanup.
func (o output) headline() string {
	const last = 3
	var lines []string
	switch {
	case len(o.crash) > 0:
		lines = o.crash[:1]
	case len(o.messages) > 0:
		for _, message := range o.messages[max(0, len(o.messages)-last):] {
			lines = append(lines, message[0])
		}
	case len(o.log) > 0:
		lines = o.log[len(o.log)-1:]
	}
	short := make([]string, len(lines))
	for i, line := range lines {
		short[i] = shorten(strings.TrimSpace(line), logBytesMax)
	}
	return strings.Join(short, " | ")
}

// skipReason returns the text of the last message, which is that of t.Skip.
func (o output) skipReason() string {
	if len(o.messages) > 0 {
		if text := messageLine.ReplaceAllString(o.messages[len(o.messages)-1][0], ""); text != "" {
			return text
		}
	}
	return "no reason given"
}

// bothEnds replaces the middle of a list that is longer than limit by one element, gap(number of replaced elements).
func bothEnds[T any](list []T, limit int, gap func(int) T) []T {
	if len(list) <= limit {
		return list
	}
	return slices.Concat(list[:limit/2], []T{gap(len(list) - limit/2*2)}, list[len(list)-limit/2:])
}

func leftOut(n int, what string) string {
	return fmt.Sprintf("    [%d %s are only in the record]", n, what)
}

func shorten(line string, limit int) string {
	if len(line) <= limit {
		return line
	}
	return strings.ToValidUTF8(line[:limit], "") + "…"
}
