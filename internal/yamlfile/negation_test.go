package yamlfile

import (
	"runtime"
	"strings"
	"testing"
)

func TestLostNegations(t *testing.T) {
	for text, line := range map[string]int{
		"when: ! has(user.org)":                 1,
		"a: 1\r\nb: {größe: 2, c: ! row.x}\r\n": 2,
		"\xef\xbb\xbfa: &name ! x":              1,
		"- a\n---\n- ! 'x'":                     3,
		"a: !\n  x":                             1,
		`a: "! has(user.org)"`:                  0,
		"a: x && ! y # ! z":                     0,
		"a: |\n  ! x":                           0,
		"a: !!str 1\nb:":                        0,
	} {
		_, mistakes := Read([]byte(text))
		if len(mistakes) != min(line, 1) || line > 0 && mistakes[0].Line != line {
			t.Errorf("%q: got %v, want a mistake in line %d", text, mistakes, line)
		}
	}
}

func TestLongLineIsNotCopiedForEachValue(t *testing.T) {
	text := []byte("[" + strings.Repeat("é, &a b, ", 2000) + "! c]")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, mistakes := Read(text)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; len(mistakes) != 1 || allocated > 16<<20 {
		t.Errorf("%d MiB for %d bytes: %v", allocated>>20, len(text), mistakes)
	}
}
