package match

import (
	"strings"
	"testing"
)

func TestFragmentsKeepShortValuesAndWordsWhole(t *testing.T) {
	long := strings.Repeat(" more", 30)
	for text, want := range map[string]string{
		"Acme stainless steel frying pan with glass lid": "Acme stainless steel frying pan with glass <em>lid</em>",
		strings.Repeat("ж", 96) + " lid":                 strings.Repeat("ж", 96) + " <em>lid</em>",
		strings.Repeat("ж", 97) + " lid":                 strings.Repeat("ж", 12) + " <em>lid</em>",
		"Stainless steel frying pan, lid" + long:         "Stainless steel frying pan, <em>lid</em>" + long[:70],
		"lid" + long[:95] + " stainless":                 "<em>lid</em>" + long[:95] + " stainless",
	} {
		at := strings.Index(text, "lid")
		if got := fragmentsOf(text, []Span{{at, at + 3}}, fragmentsMax); len(got) != 1 || got[0] != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
