package output

import (
	"strings"
	"testing"
)

func TestWriterEscapesAcrossWrites(t *testing.T) {
	const text, want = "é\u009b2J\x1b[0m\t\u202e🍕\x9b\r\n", "é\\u009b2J\\u001b[0m\t\\u202e🍕\\ufffd\\r\n"
	for size := 1; size <= len(text); size++ {
		var out strings.Builder
		w := NewWriter(&out)
		for rest := text; rest != ""; {
			n, err := w.Write([]byte(rest[:min(size, len(rest))]))
			if err != nil {
				t.Fatal(err)
			}
			rest = rest[n:]
		}
		if out.String() != want {
			t.Errorf("writes of %d bytes give %q, want %q", size, out.String(), want)
		}
	}
}

func TestReplaceLineEscapesOnlyItsText(t *testing.T) {
	var out strings.Builder
	ReplaceLine(NewWriter(&out), "a\x1b\n")
	if want := "\r\x1b[Ka\\u001b\\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestTableKeepsEachRowInOneLine(t *testing.T) {
	var out strings.Builder
	if err := Table(&out, []string{"A", "B"}, [][]string{{"x\ty", "1\nFORGED"}}); err != nil {
		t.Fatal(err)
	}
	if want := "A     B\nx\\ty  1\\nFORGED\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
