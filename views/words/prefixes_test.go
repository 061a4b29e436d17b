package words

import (
	"slices"
	"testing"
)

func TestPrefixTokens(t *testing.T) {
	for token, c := range map[string]struct {
		tokens []string
		whole  bool
	}{
		"=a":      {[]string{"*=a"}, true},
		"=oa":     {[]string{"*=o", "*=oa"}, true},
		"=oak":    {[]string{"*=o", "*=oa"}, false},
		"^oak":    {[]string{"*^o", "*^oa"}, false},
		"=ду":     {[]string{"*=д", "*=ду"}, true},
		"=東京":     {[]string{"*=東"}, false},
		"oak":     {nil, false},
		"~oak~la": {nil, false},
		"=":       {nil, false},
	} {
		if _, whole := PrefixToken(token); !slices.Equal(PrefixTokens(token), c.tokens) || whole != c.whole {
			t.Errorf("%s: %q, whole %t", token, PrefixTokens(token), whole)
		}
	}
}
