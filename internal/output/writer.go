package output

import (
	"fmt"
	"io"
	"slices"
	"sync"
	"unicode/utf8"
)

// Writer escapes all control characters except line ends and tabs, so that no data controls the terminal. JSON keeps
// its value. A Writer cannot know which line ends are data: print such values with Escapef or Table. It is safe for
// concurrent use.
type Writer struct {
	mu      sync.Mutex
	to      io.Writer
	partial []byte // the beginning of a character that the next write completes
	escaped []byte
}

// NewWriter returns a Writer that writes to w.
func NewWriter(w io.Writer) *Writer { return &Writer{to: w} }

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	text := p
	if len(w.partial) > 0 {
		text = append(slices.Clip(w.partial), p...)
	}
	end := completeLength(text)
	w.escaped = AppendEscaped(w.escaped[:0], text[:end])
	w.partial = append(w.partial[:0], text[end:]...)
	if _, err := w.to.Write(w.escaped); err != nil {
		return 0, err
	}
	return len(p), nil
}

// completeLength returns the length of text without an incomplete character at its end.
func completeLength(text []byte) int {
	for i := len(text) - 1; i >= 0 && i > len(text)-utf8.UTFMax; i-- {
		if utf8.RuneStart(text[i]) && !utf8.FullRune(text[i:]) {
			return i
		}
	}
	return len(text)
}

// underlying returns the writer behind a Writer, or else w itself.
func underlying(w io.Writer) io.Writer {
	if escaping, ok := w.(*Writer); ok {
		return escaping.to
	}
	return w
}

// ReplaceLine replaces the current line of a terminal by text.
func ReplaceLine(w io.Writer, text string) {
	fmt.Fprint(underlying(w), "\r\x1b[K"+EscapeLine(text))
}
