package processfile

import (
	"fmt"
	"strings"
	"testing"
)

// The last entry has a mistake. The parser must not get that far.
func TestParserStopsAtALimit(t *testing.T) {
	const step = "{emit: {a.c: }, undo: none}"
	for _, c := range []struct{ section, indent, entry string }{
		{"steps:", "  - ", step},
		{"steps:\n  - all:\n      parallel:", "        - ", step},
		{"states:", "  ", "{on: {a.c: {to: last}}}"},
		{"steps: [{s: " + step + "}]\ncolumns:", "  ", "text"},
	} {
		text := []byte("process: p\nstart: a.b\nkey: data.id\n" + c.section + "\n")
		for n := range 1000 {
			text = fmt.Appendf(text, "%ss%d: %s\n", c.indent, n, c.entry)
		}
		_, err := Parse("p.yaml", append(text, c.indent+"last: wrong\n"...))
		if err == nil || !strings.Contains(err.Error(), "at most 100") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s %.300v", c.section, err)
		}
	}
}
