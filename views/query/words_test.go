package query

import (
	"errors"
	"strings"
	"testing"
)

// beyondLimits has texts that exceed a limit, with a part of the refusal.
var beyondLimits = map[string]string{
	strings.Repeat("-(", 650) + "red" + strings.Repeat(")", 650): "650 of the characters",
	strings.Repeat("#|%+", 500) + "red":                          "1000 of the characters",
	strings.Repeat("a|", 64) + strings.Repeat("(", 65):           "129 of the characters",
	strings.Repeat("# ", 2000):                                   "2000 words",
	strings.Repeat("🍕", 129):                                     "129 words",
	strings.Repeat("red~ ", FuzzyTermsMax+1):                     "17 words with ~",
	strings.Repeat("é", FuzzyBytesMax/2+1) + "~":                 "have 130 bytes",
	strings.Repeat("a", PrefixBytesMax+1) + "*":                  "prefix of 1001 bytes",
	strings.Repeat("(", 1<<20):                                   "at most 4096",
}

func TestLimitsOfText(t *testing.T) {
	fields := CatalogOf([]FieldType{{Path: "note", Type: "text"}})
	for text, want := range beyondLimits {
		if _, err := fields.Plan(Query{Text: text}); !errors.Is(err, ErrBadQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20s: %v, want %q", text, err, want)
		}
	}
}
