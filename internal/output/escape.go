package output

import (
	"fmt"
	"unicode"
	"unicode/utf8"
)

// This file makes text from outside harmless in a terminal. Data may contain characters that move the cursor, begin a
// line or reverse the direction of the text. The package replaces them by the escapes of JSON, such as \u001b. In a
// JSON string these mean the same as the characters, so escaped JSON keeps its value.

// EscapeLine returns text as one line without control characters. Line ends and tabs become \n and \t.
func EscapeLine(text string) string {
	return string(appendEscaped(nil, []byte(text), true))
}

// Escapef is fmt.Sprintf with EscapeLine applied to each value, so that only the format can begin a line.
func Escapef(format string, values ...any) string {
	wrapped := make([]any, len(values))
	for i, v := range values {
		wrapped[i] = oneLine{v}
		if _, isInt := v.(int); isInt {
			wrapped[i] = v // it may be the width of another value
		}
	}
	return fmt.Sprintf(format, wrapped...)
}

// oneLine formats a value without control characters.
type oneLine struct{ value any }

func (l oneLine) Format(f fmt.State, verb rune) {
	fmt.Fprint(f, EscapeLine(fmt.Sprintf(fmt.FormatString(f, verb), l.value)))
}

// AppendEscaped appends text without control characters, except for line ends and tabs.
func AppendEscaped(dst, text []byte) []byte { return appendEscaped(dst, text, false) }

// appendEscaped escapes line ends and tabs only if all is set.
func appendEscaped(dst, text []byte, all bool) []byte {
	copied := 0
	for i := 0; i < len(text); {
		if b := text[i]; b >= ' ' && b <= '~' || !all && (b == '\n' || b == '\t') {
			i++
			continue
		}
		r, size := utf8.DecodeRune(text[i:])
		if invalid := r == utf8.RuneError && size == 1; invalid || isControl(r) {
			dst = appendRune(append(dst, text[copied:i]...), r)
			copied = i + size
		}
		i += size
	}
	return append(dst, text[copied:]...)
}

// isControl reports whether r is a C0 or C1 control, DEL, a control of the text's direction, or a line separator.
func isControl(r rune) bool {
	return unicode.IsControl(r) || r == '\u2028' || r == '\u2029' || unicode.Is(unicode.Bidi_Control, r)
}

func appendRune(dst []byte, r rune) []byte {
	switch r {
	case '\n':
		return append(dst, `\n`...)
	case '\r':
		return append(dst, `\r`...)
	case '\t':
		return append(dst, `\t`...)
	}
	return fmt.Appendf(dst, `\u%04x`, r)
}
