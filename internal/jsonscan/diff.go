package jsonscan

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// This file compares two JSON documents and returns the fields in which they differ. It ignores the order of members
// and the notation of numbers. Its callers decide what to compare and what a difference means.

// DiffMax is the largest number of fields that Diff returns.
const DiffMax = 20

// Field is a value that differs. Without Got or Want, the value is missing on that side.
type Field struct {
	Path string          `json:"path"` // "items[2].sku"; "" is the whole document
	Got  json.RawMessage `json:"got,omitempty"`
	Want json.RawMessage `json:"want,omitempty"`
}

// Same reports whether two documents are the same JSON.
func Same(got, want []byte) bool {
	return bytes.Equal(got, want) || len(Diff(got, want)) == 0
}

// Diff returns the fields in which a document differs from the expected one, at most DiffMax.
func Diff(got, want []byte) []Field { return DiffUpTo(DiffMax, got, want) }

// DiffUpTo is Diff with another limit.
func DiffUpTo(most int, got, want []byte) []Field {
	a, errA := decodeValue(got)
	b, errB := decodeValue(want)
	if errA != nil || errB != nil {
		return []Field{{Got: show(got, errA), Want: show(want, errB)}}
	}
	d := differ{most: most}
	d.value("", a, b)
	return d.fields
}

// show returns the text itself, or a JSON string with it if it is not JSON.
func show(text []byte, err error) json.RawMessage {
	if err == nil {
		return bytes.Clone(text)
	}
	return encode(string(text))
}

func decodeValue(text []byte) (any, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return nil, err
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, fmt.Errorf("more follows the document: %w", err)
	}
	return v, nil
}

// encode returns a decoded value as JSON.
func encode(v any) json.RawMessage {
	text, err := json.Marshal(v)
	if err != nil { // a value that was decoded from JSON always can be
		return json.RawMessage(fmt.Sprintf("%q", err.Error()))
	}
	return text
}

type differ struct {
	fields []Field
	most   int
}

func (d *differ) add(f Field) {
	if len(d.fields) < d.most {
		d.fields = append(d.fields, f)
	}
}

func (d *differ) value(path string, got, want any) {
	switch w := want.(type) {
	case map[string]any:
		if g, ok := got.(map[string]any); ok {
			d.object(path, g, w)
			return
		}
	case []any:
		if g, ok := got.([]any); ok {
			d.list(path, g, w)
			return
		}
	case json.Number:
		if g, ok := got.(json.Number); ok && equalNumbers(string(g), string(w)) {
			return
		}
	default:
		if got == want {
			return
		}
	}
	d.add(Field{Path: path, Got: encode(got), Want: encode(want)})
}

func (d *differ) object(path string, got, want map[string]any) {
	names := maps.Clone(got)
	maps.Copy(names, want)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		at := name
		if path != "" {
			at = path + "." + name
		}
		g, had := got[name]
		w, has := want[name]
		switch {
		case !had:
			d.add(Field{Path: at, Want: encode(w)})
		case !has:
			d.add(Field{Path: at, Got: encode(g)})
		default:
			d.value(at, g, w)
		}
	}
}

func (d *differ) list(path string, got, want []any) {
	for i := range max(len(got), len(want)) {
		at := fmt.Sprintf("%s[%d]", path, i)
		switch {
		case i >= len(got):
			d.add(Field{Path: at, Want: encode(want[i])})
		case i >= len(want):
			d.add(Field{Path: at, Got: encode(got[i])})
		default:
			d.value(at, got[i], want[i])
		}
	}
}

// equalNumbers reports whether two JSON numbers are exactly equal.
func equalNumbers(a, b string) bool {
	if a == b {
		return true
	}
	x, okX := normalize(a)
	y, okY := normalize(b)
	return okX && okY && x == y
}

// number is digits times a power of ten. The digits have no zeros at either end, so equal numbers are equal values.
type number struct {
	negative bool
	digits   string
	exponent int64
}

// normalize does not write a number out, which may not fit into memory. It reports false for an exponent beyond 32 bits.
func normalize(text string) (n number, ok bool) {
	if at := strings.IndexAny(text, "eE"); at >= 0 {
		exponent, err := strconv.ParseInt(text[at+1:], 10, 32)
		if err != nil {
			return n, false
		}
		text, n.exponent = text[:at], exponent
	}
	text, n.negative = strings.CutPrefix(text, "-")
	whole, fraction, _ := strings.Cut(text, ".")
	all := strings.TrimLeft(whole+fraction, "0")
	if n.digits = strings.TrimRight(all, "0"); n.digits == "" {
		return number{}, true
	}
	n.exponent += int64(len(all) - len(n.digits) - len(fraction))
	return n, true
}
