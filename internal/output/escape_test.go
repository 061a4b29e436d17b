package output_test

import (
	"encoding/json"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/output"
)

func TestLine(t *testing.T) {
	for text, want := range map[string]string{
		"c\x1b[31m\nFORGED":          `c\u001b[31m\nFORGED`,
		"a\tb\r\x00\x7f":             `a\tb\r\u0000\u007f`,
		"\u009b31m\u0085":            `\u009b31m\u0085`,
		"\x9b31m":                    `\ufffd31m`,
		"abc\u202efed\u2066\u2028":   `abc\u202efed\u2066\u2028`,
		`città 公司 שלום 🍕 C:\dir`:     `città 公司 שלום 🍕 C:\dir`,
		"\U0001F469\u200d\U0001F4BB": "\U0001F469\u200d\U0001F4BB",
		"":                           "",
	} {
		if got := output.EscapeLine(text); got != want {
			t.Errorf("Line(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestSprintf(t *testing.T) {
	got := output.Escapef("%-*s|%.1f|%v\n", 3, "a", 1.25, []string{"b\nc"})
	if want := "a  |1.2|[b\\nc]\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEscapedJSONKeepsItsValue(t *testing.T) {
	var all []rune
	for r := range rune(0x10000) {
		if utf8.ValidRune(r) {
			all = append(all, '\\', r)
		}
	}
	text, err := json.MarshalIndent([]string{string(all)}, "", "\t")
	if err != nil {
		t.Fatal(err)
	}
	escaped := output.AppendEscaped(nil, text)
	for _, r := range string(escaped) {
		if r != '\n' && r != '\t' && unicode.In(r, unicode.Cc, unicode.Bidi_Control) {
			t.Errorf("%U is not escaped", r)
		}
	}
	var back []string
	if err := json.Unmarshal(escaped, &back); err != nil || back[0] != string(all) {
		t.Errorf("the value has changed: %v", err)
	}
}
