package match

import (
	"reflect"
	"testing"
)

var examples = map[string]string{
	"red lamp":          "(red + lamp)",
	"a | b c":           "((a | b) + c)",
	"a b | c":           "((a + b) | c)",
	"a+b":               "(a + b)",
	"a +| b":            "(a + b)",
	"| a b":             "(a + b)",
	"a | -b":            "(a | -b)",
	"--a - b":           "(a + b)",
	"-(-(a))":           "a",
	"-(a | b) c":        "(-(a | b) + c)",
	"a-b":               `a\-b`,
	"-(a b":             "(a + b)",
	"a) b":              "(a + b)",
	"a | () b":          "(a + b)",
	`a | "" b`:          "(a + b)",
	`"a b`:              "(a + b)",
	`-"a \" b"`:         `-"a\ \"\ b"`,
	`a\ b c\*`:          `(a\ b + c\*)`,
	`a* *b c*d e**`:     `(a* + \*b + c\*d + e\**)`,
	`a*\`:               `a\*`,
	" * ":               "*",
	"red *":             "red",
	"salt & pepper":     "(salt + pepper)",
	"a | & b":           "(a | b)",
	"€ | $":             "(€ | $)",
	"night 🍕":           "(night + 🍕)",
	"città Åland 公司":    "(città + Åland + 公司)",
	"a\u00a0b":          "a\u00a0b",
	"a~ b~1 c~9 d~0 ~e": `(a~2  + b~1  + c~2  + d + \~e)`,
	`"a b"~3 c`:         `("a\ b"~3  + c)`,
	`"a b"~x "c d"~`:    `("a\ b" + "c\ d")`,
	"+ | - ( ) \\":      "",
}

func TestParse(t *testing.T) {
	for text, want := range examples {
		if got := ParseSyntax(text).String(); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

// FuzzString checks that the text which is sent to Elasticsearch has the meaning of the original one.
func FuzzString(f *testing.F) {
	for text := range examples {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		query := ParseSyntax(text[:min(len(text), 4096)])
		if query != nil && query.Kind == SyntaxAll {
			return
		}
		if again := parse(query.String(), false); !reflect.DeepEqual(again, query) {
			t.Errorf("%q is read as %q, and that as %q", text, query, again)
		}
	})
}
