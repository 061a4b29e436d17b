package yamlfile

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"go.yaml.in/yaml/v3"
)

const sample = "view: orders\nfields:\n  id:\n  name: {as: keyword}\nwhere: \"doc.name != 'Ærø'\"\n"

func inUTF16(text string, order binary.AppendByteOrder) []byte {
	var out []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		out = order.AppendUint16(out, unit)
	}
	return out
}

// TestReadEncodings reads the same file in the encodings that editors use.
func TestReadEncodings(t *testing.T) {
	for name, data := range map[string][]byte{
		"UTF-8":                  []byte(sample),
		"with a byte-order mark": []byte("\ufeff" + sample),
		"UTF-16 little-endian":   inUTF16(sample, binary.LittleEndian),
		"UTF-16 big-endian":      inUTF16(sample, binary.BigEndian),
		"Windows line ends":      []byte("view: orders\r\nfields:\r\n  id:\r\n  name: {as: keyword}   \r\nwhere: \"doc.name != 'Ærø'\"\t\r\n"),
	} {
		roots, mistakes := Read(data)
		if len(roots) != 1 || len(mistakes) > 0 {
			t.Errorf("%s: %d documents, %v", name, len(roots), mistakes)
			continue
		}
		text, err := yaml.Marshal(roots[0])
		if want := "view: orders\nfields:\n    id:\n    name: {as: keyword}\nwhere: \"doc.name != 'Ærø'\"\n"; err != nil || string(text) != want {
			t.Errorf("%s: %v\n%s", name, err, text)
		}
	}
}

// TestReadNamesTheCause reads files with mistakes that are hard to see.
func TestReadNamesTheCause(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       []Error
	}{
		{"Latin-1", "a: b\nc: \xe9\n", []Error{{2, "the file is not UTF-8: byte 8 is 0xe9; save it as UTF-8"}}},
		{"UTF-16 without a mark", "a\x00:\x00", []Error{{1, "the file is not UTF-8: byte 1 is 0, as in UTF-16; save it as UTF-8"}}},
		{"a tab", "a:\n  b: 1\n\tc: 2\n", []Error{{3, "the line is indented with a tab; use blanks"}}},
		{"a tab after a comment", "a:\n# why\n\n\tb: 1\n", []Error{{4, "the line is indented with a tab; use blanks"}}},
		{"a code fence", "```yaml\na: 1\n```\n", []Error{{1, "the line belongs to Markdown and not to YAML; remove it"}}},
		{"a no-break space", "a:\u00a0b\nc: d\n", []Error{{1, "the line has a no-break space or another special blank; replace it by an ordinary one"}}},
		{"a no-break space in braces", "a: {b:\u00a01}\n", []Error{{1, "a no-break space or another special blank follows the colon in \"b:\\u00a01\"; replace it by an ordinary one"}}},
		{"typographic quotation marks", "a: “b c”\nd: ‘e’\n", []Error{
			{1, `“b c” has typographic quotation marks; write "b c"`}, {2, `‘e’ has typographic quotation marks; write "e"`}}},
		{"quotations in a text", "a: “b” and “c”\nd: \"“e”\"\nf: it’s\n", nil},
		{"an open brace", "a:\n  b: 1\n  c: {d: 1\ne: 2\n", []Error{{3, "did not find expected ',' or '}'"}}},
		{"too few blanks", "a:\n  b: 1\n  c: 2\n d: 3\ne: 4\n", []Error{{4, "did not find expected key"}}},
		{"too few blanks, further in", "x: 1\na:\n  b:\n    c: 1\n    d: 2\n   e: 3\nf: 4\n", []Error{{6, "did not find expected key"}}},
		{"lines that end with CR", "a:\r  b: 1\r  c: 2\r d: 3\r", []Error{{4, "did not find expected key"}}},
		{"another mistake", "a: [1\nb: 2\n", []Error{{1, "did not find expected ',' or ']'"}}},
	} {
		if _, got := Read([]byte(c.text)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestAliasesOfALongText(t *testing.T) {
	for aliases, want := range map[int]int{200: 0, 2000: 1} {
		text := "a: &a " + strings.Repeat("x", 20_000) + "\nb: [" + strings.Repeat("*a, ", aliases) + "]"
		if roots, mistakes := ReadBounded([]byte(text)); len(mistakes) != want || len(roots) == want {
			t.Errorf("%d aliases: %v", aliases, mistakes)
		}
	}
}

func TestBracesWithoutQuotes(t *testing.T) {
	for text, line := range map[string]int{
		"a: ${A}\nb: {token: ${file:x}}\nc: ${C}": 2,
		"a: [x, ${A}]":                      1,
		"a: {b: \"${B}\",\n  url: /x/{id}}": 2,
		"a: {b: \"${B}\" c}":                0,
		"a: [b}\nc: ${C}":                   0,
	} {
		_, mistakes := Read([]byte(text))
		if len(mistakes) != 1 || strings.Contains(mistakes[0].Text, "needs quotes") != (line > 0) || line > 0 && mistakes[0].Line != line {
			t.Errorf("%q: got %v, want the advice in line %d", text, mistakes, line)
		}
	}
}
