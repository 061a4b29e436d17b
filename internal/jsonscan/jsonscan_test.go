package jsonscan

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"
)

// decode builds the next value from the scanner's parts.
func decode(s *Scanner) any {
	switch s.Peek() {
	case '{':
		object := map[string]any{}
		for s.Enter(); s.More(); {
			name := string(Unquote(s.Name()))
			object[name] = decode(s)
		}
		return object
	case '[':
		list := []any{}
		for s.Enter(); s.More(); {
			list = append(list, decode(s))
		}
		return list
	case '"':
		return string(Unquote(s.Value()))
	}
	var v any
	json.Unmarshal(s.Value(), &v)
	return v
}

// FuzzScanner compares the scanner with encoding/json. With invalid JSON it only has to end.
func FuzzScanner(f *testing.F) {
	const text = ` {"a\"\\": [1, -2.5e3 ,true,null, "\\\"]}", [], {}], "\u0062" : {"c":"é\n", "":""}} `
	for i := range len(text) + 1 {
		f.Add(text[:i])
		f.Add(text[i:])
		f.Add(text[:i] + "\x00" + text[i:])
	}
	f.Fuzz(func(t *testing.T, text string) {
		s := New([]byte(text))
		whole := s
		got, raw := decode(&s), whole.Value()
		var want any
		if json.Unmarshal([]byte(text), &want) != nil || !utf8.ValidString(text) {
			return
		}
		if !reflect.DeepEqual(got, want) || s.Peek() != 0 {
			t.Errorf("%q is read as %#v", text, got)
		}
		if string(raw) != strings.TrimSpace(text) {
			t.Errorf("the value of %q is %q", text, raw)
		}
	})
}
