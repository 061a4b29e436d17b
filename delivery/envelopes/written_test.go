package envelopes

import (
	"bytes"
	"testing"
)

func FuzzWithoutSpace(f *testing.F) {
	for _, text := range []string{`{"a b": [1, "\" \\", " "], "\\": " \\\" "}`, " \t[\r\n]\n", `""`, `"\`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got := withoutSpace(text)
		if want, err := compact(text); err == nil && !bytes.Equal(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
	})
}
