package contracts

import (
	"cmp"
	"slices"

	"github.com/lanternist/lanternist/internal/diag"
)

// Problem is one mistake in a contract.
type Problem struct {
	File string `json:"file"`
	Line int    `json:"line,omitempty"` // 0: the file, or folder, as a whole
	Text string `json:"text"`
}

// Error returns "file:line: text".
func (p Problem) Error() string {
	return diag.Problem{File: p.File, Line: p.Line, Text: p.Text}.Error()
}

// Problems are all mistakes found, sorted by file and line.
type Problems []Problem

// Error returns one problem per line.
func (p Problems) Error() string { return diag.Lines(p) }

// errorOf returns the problems as Problems, or nil if there are none. Those of one line are sorted by their texts,
// because some are found in the order of a map.
func errorOf(found diag.List) error {
	if len(found) == 0 {
		return nil
	}
	slices.SortFunc(found, func(a, b diag.Problem) int { return cmp.Compare(a.Text, b.Text) })
	var all Problems
	for _, p := range found.Sorted() {
		all = append(all, Problem{p.File, p.Line, p.Text})
	}
	return all
}
