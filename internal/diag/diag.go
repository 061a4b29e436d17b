// Package diag describes the mistakes of users. It collects those in files, each with its place, so that all are
// reported at once. The Problem types of views, config and contracts are built on it. It also checks names, suggests
// the word that was most likely meant, and marks the errors that a user can correct.
package diag

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Problem is one mistake in a file.
type Problem struct {
	File string
	Line int // 0: the file as a whole
	Text string

	cause Cause // unexported, because views.Problem is this type
}

// Kind classifies a problem or a pause, so that callers need not parse its message.
type Kind uint8

// The kinds. A problem has its own only if code must recognize it.
const (
	Other      Kind = iota
	NoTable         // no captured table has the name
	NoColumn        // a table lacks a column that a migration could add
	NeedsAck        // the user must run `lanternist schemas ack`
	NeedsApply      // the user must apply the change that the message describes
	Passing         // the user need not act
)

// Cause is the kind of a problem, with its details.
type Cause struct {
	Kind  Kind
	Table string // of NoTable, as the file has it
	Brief string // of NoTable: the text for a table that source.tables includes
}

// CauseOf returns the cause of a problem.
func CauseOf(p Problem) Cause { return p.cause }

// Error returns "file:line: text", or "file: text" if there is no line.
func (p Problem) Error() string {
	if p.Line == 0 {
		return p.File + ": " + p.Text
	}
	return fmt.Sprintf("%s:%d: %s", p.File, p.Line, p.Text)
}

// List collects problems. The zero value is empty.
type List []Problem

// Addf adds a problem.
func (l *List) Addf(file string, line int, format string, args ...any) {
	l.Causef(Cause{}, file, line, format, args...)
}

// Causef adds a problem with a cause.
func (l *List) Causef(c Cause, file string, line int, format string, args ...any) {
	*l = append(*l, Problem{File: file, Line: line, Text: fmt.Sprintf(format, args...), cause: c})
}

// Sorted returns each problem once, by file and line. Those of one line keep their order.
func (l List) Sorted() []Problem {
	var sorted []Problem
	seen := map[Problem]bool{}
	for _, p := range l {
		if !seen[p] {
			sorted, seen[p] = append(sorted, p), true
		}
	}
	slices.SortStableFunc(sorted, func(a, b Problem) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return sorted
}

// Err returns the sorted problems as an error of type E, or nil if there are none.
func Err[E interface {
	~[]Problem
	error
}](l List) error {
	if len(l) == 0 {
		return nil
	}
	return E(l.Sorted())
}

// Lines returns the messages of problems, one per line.
func Lines[P error](problems []P) string {
	lines := make([]string, len(problems))
	for i, p := range problems {
		lines[i] = p.Error()
	}
	return strings.Join(lines, "\n")
}
