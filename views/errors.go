package views

import (
	"errors"

	"github.com/lanternist/lanternist/internal/diag"
)

// ErrEvaluate is wrapped by the error of Compose when a CEL expression failed on this document, for example because it
// divides by zero. The same rows will fail again: it is permanent for the document.
var ErrEvaluate = errors.New("expression failed")

// ErrTooLarge is wrapped by the error of Compose when a document, or the rows it is made of, is larger than the
// composer's limit. It is permanent for the document.
var ErrTooLarge = errors.New("document too large")

// Problem is one mistake in a definition. It has the fields File, Line and Text, and its Error method returns
// "file:line: text".
type Problem = diag.Problem

// Problems are all mistakes found, sorted by file and line. It is the error type of Parse and Compile.
type Problems []Problem

// Error returns one problem per line.
func (p Problems) Error() string { return diag.Lines(p) }

// Unwrap gives each problem to errors.Is and errors.As.
func (p Problems) Unwrap() []error {
	list := make([]error, len(p))
	for i, problem := range p {
		list[i] = problem
	}
	return list
}
