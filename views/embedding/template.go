package embedding

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/lanternist/lanternist/internal/jsonscan"
)

// Template composes the text of a document. In "{name} by {brand.name}", each path in braces stands for the field's
// values, joined with commas. {{ and }} are the braces themselves. A Template is safe for concurrent use.
type Template struct {
	pieces   []piece
	paths    []string
	finder   *jsonscan.Paths
	maxBytes int
}

// piece is a literal text, and the field that follows it.
type piece struct {
	text string
	path int // index of Template.paths; -1 in the last piece
}

// ParseTemplate reads a template whose texts are cut to maxBytes. After an error, the template gives no text.
func ParseTemplate(text string, maxBytes int) (*Template, error) {
	t := &Template{maxBytes: maxBytes}
	err := t.parse(text)
	if err == nil && len(t.paths) == 0 {
		err = errors.New("it names no field; write the path of one in braces, such as {name}")
	}
	if err != nil {
		t.pieces, t.paths = nil, nil
	}
	t.finder = jsonscan.NewPaths(t.paths)
	return t, err
}

func (t *Template) parse(text string) error {
	literal := ""
	for {
		at := strings.IndexAny(text, "{}")
		if at < 0 {
			t.pieces = append(t.pieces, piece{literal + text, -1})
			return nil
		}
		literal, text = literal+text[:at], text[at:]
		if len(text) > 1 && text[1] == text[0] {
			literal, text = literal+text[:1], text[2:]
			continue
		}
		path, rest, closed := strings.Cut(text[1:], "}")
		if path = strings.TrimSpace(path); text[0] == '}' || !closed || path == "" || strings.Contains(path, "{") {
			return errors.New("a brace has no partner or no field; write {name} for a field, and {{ or }} for a brace")
		}
		if !slices.Contains(t.paths, path) {
			t.paths = append(t.paths, path)
		}
		t.pieces = append(t.pieces, piece{literal, slices.Index(t.paths, path)})
		literal, text = "", rest
	}
}

// Paths returns the distinct paths of the fields that the template reads.
func (t *Template) Paths() []string { return t.paths }

// Text returns the text of a document. It is "" if all fields of the template are null or blank.
func (t *Template) Text(document []byte) string {
	values, blank := make([][]byte, len(t.paths)), true
	t.finder.Each(document, func(path int, value []byte) {
		text := jsonscan.Text(value)
		if len(values[path]) > t.maxBytes || !slices.ContainsFunc(text, func(b byte) bool { return b > ' ' }) {
			return
		}
		if len(values[path]) > 0 {
			values[path] = append(values[path], ", "...)
		}
		values[path], blank = append(values[path], text[:min(len(text), t.maxBytes+1)]...), false
	})
	if blank {
		return ""
	}
	var b strings.Builder
	for _, p := range t.pieces {
		if b.WriteString(p.text); p.path >= 0 {
			b.Write(values[p.path])
		}
	}
	return Cut(b.String(), t.maxBytes)
}

// Cut shortens a text to at most size bytes, and removes the white space around it. It cuts after a word, unless that
// would lose more than half of the bytes.
func Cut(text string, size int) string {
	if len(text) > size {
		if at := strings.LastIndexFunc(text[:size+1], unicode.IsSpace); at >= size/2 {
			size = at
		}
		text = text[:size]
	}
	return strings.TrimSpace(strings.ToValidUTF8(text, ""))
}

// AppendValues appends a vector as a JSON array, which is also its text in pgvector.
func AppendValues(dst []byte, values []float32) []byte {
	dst = append(dst, '[')
	for i, value := range values {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = strconv.AppendFloat(dst, float64(value), 'g', -1, 32)
	}
	return append(dst, ']')
}
