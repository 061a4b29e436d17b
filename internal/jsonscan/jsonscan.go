// Package jsonscan reads JSON from left to right, without decoding it and without allocations. Same and Diff compare
// two documents; they do decode them. Rewrite makes a copy.
//
// It does not validate. With invalid JSON its results mean nothing, but it does not panic, and a loop over More ends.
package jsonscan

import (
	"bytes"
	"encoding/json"
	"slices"
)

// Scanner is a position in a JSON text.
type Scanner struct {
	text []byte
	at   int
}

// New returns a scanner at the beginning of a text.
func New(text []byte) Scanner { return Scanner{text: text} }

// Peek moves over white space and returns the byte there. It returns 0 at the end.
func (s *Scanner) Peek() byte {
	for ; s.at < len(s.text); s.at++ {
		if c := s.text[s.at]; c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			return c
		}
	}
	return 0
}

// Enter moves into the object or list whose first byte Peek has returned.
func (s *Scanner) Enter() { s.at++ }

// More reports whether the entered object or list has another member. If not, it moves out of it.
func (s *Scanner) More() bool {
	if s.Peek() == ',' {
		s.at++
	}
	switch s.Peek() {
	case '}', ']':
		s.at++
		return false
	case 0:
		return false
	}
	return true
}

// Name moves to the value of a member, and returns its name with the quotation marks.
func (s *Scanner) Name() []byte {
	name := s.Value()
	if s.Peek() == ':' {
		s.at++
	}
	return name
}

// Value moves over one value and returns its text. It does not recurse, so depth does not matter.
func (s *Scanner) Value() []byte {
	s.Peek()
	from := s.at
	for depth := 0; ; {
		switch s.Peek() {
		case 0:
			return s.text[from:s.at]
		case '"':
			s.skipString()
		case '{', '[':
			depth++
			s.at++
		case '}', ']':
			if depth == 0 {
				return nil // the value is missing
			}
			depth--
			s.at++
		case ',', ':':
			s.at++
		default:
			for s.at < len(s.text) && !endsWord[s.text[s.at]] {
				s.at++
			}
		}
		if depth == 0 {
			return s.text[from:s.at]
		}
	}
}

// endsWord marks the bytes that can follow a number, true, false or null.
var endsWord = [256]bool{',': true, ':': true, ']': true, '}': true, ' ': true, '\n': true, '\t': true, '\r': true}

func (s *Scanner) skipString() {
	for s.at++; ; {
		quote := bytes.IndexByte(s.text[s.at:], '"')
		if quote < 0 {
			s.at = len(s.text)
			return
		}
		s.at += quote + 1
		backslashes := 0
		for s.text[s.at-2-backslashes] == '\\' { // the opening quotation mark ends the loop
			backslashes++
		}
		if backslashes%2 == 0 {
			return
		}
	}
}

// Unquote returns the value of a JSON string. It is a part of quoted unless the string has an escape sequence.
func Unquote(quoted []byte) []byte {
	if len(quoted) < 2 {
		return nil
	}
	inner := quoted[1 : len(quoted)-1]
	if bytes.IndexByte(inner, '\\') < 0 {
		return inner
	}
	var text string
	if err := json.Unmarshal(quoted, &text); err != nil {
		return inner
	}
	return []byte(text)
}

// AppendCompact appends a JSON text without the white space between its tokens.
func AppendCompact(dst, text []byte) []byte {
	from, quoted := 0, false
	for at := 0; at < len(text); at++ {
		switch c := text[at]; {
		case c == '"':
			quoted = !quoted
		case c == '\\':
			at++
		case c <= ' ' && !quoted:
			dst, from = append(dst, text[from:at]...), at+1
		}
	}
	return append(dst, text[from:]...)
}

// Rewrite returns an object or a list with the values that replace returns for its own. It leaves out those for which
// that is nil. An element of a list has the name "". Any other text is returned as it is.
func Rewrite(text []byte, replace func(name string, value []byte) []byte) []byte {
	s := New(text)
	first := s.Peek()
	if first != '{' && first != '[' {
		return text
	}
	out := []byte{first}
	for s.Enter(); s.More(); {
		var member []byte
		var name string
		if first == '{' {
			member = s.Name()
			name, member = string(Text(member)), append(slices.Clip(member), ':')
		}
		if value := replace(name, s.Value()); value != nil {
			if len(out) > 1 {
				out = append(out, ',')
			}
			out = append(append(out, member...), value...)
		}
	}
	return append(out, first+2) // the closing bracket of both kinds
}
