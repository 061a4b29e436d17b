package jsonrecord

import (
	"errors"
	"testing"
)

func TestDecode(t *testing.T) {
	for text, want := range map[string]string{
		`{"name":"a"}`:                  "a",
		`{"format":2,"name":"a"}`:       "a",
		`{"format":{"a":1},"name":"a"}`: "a", // a map with such a key
		`{"name":"a","format":3}`:       "newer",
		`{"name":[],"format":3}`:        "newer",
		`{"name":[],"format":2}`:        "damaged",
		`{"format":3`:                   "damaged",
	} {
		var got struct{ Name string }
		if err := Decode([]byte(text), 2, &got); errors.Is(err, ErrNewer) {
			got.Name += "newer"
		} else if err != nil {
			got.Name = "damaged"
		}
		if got.Name != want {
			t.Errorf("%s is %q, want %q", text, got.Name, want)
		}
	}
}
