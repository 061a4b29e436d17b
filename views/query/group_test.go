package query

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// planned reads an expression for a view in which v and v.in are nested lists, and l is another list.
func planned(expression string, more ...string) (*Plan, error) {
	index := NewIndex()
	for nest, paths := range map[string][]string{"": append(more, "a", "b", "c", "l.a"), "v": {"v.a", "v.b"}, "v.in": {"v.in.a"}} {
		for _, path := range paths {
			index.Fields[path] = NewField(path, "keyword", Nesting{Nest: nest})
		}
	}
	filters, err := ParseFilters(expression)
	if err != nil {
		return nil, err
	}
	return NewCatalog(index).Plan(Query{Filters: filters})
}

func TestParseGroups(t *testing.T) {
	fingerprints := map[string]bool{}
	for expression, want := range map[string]string{
		"a:true (b>now | -b:*)":         "[a:true (b>now | -b:*)]",
		"(a:1 b:2|c:3)":                 "[(a:1 b:2 | c:3)]",
		"( a : 1 | b:2 c:3 )":           "[(a:1 | b:2 c:3)]",
		"-(a:1 | b:2 c:3)":              "[-(a:1 | b:2 c:3)]",
		"(a:x*|-(b:1,2 (c:*)))":         "[(a:x* | -(b:1,2 (c:*)))]",
		`("a)":"|" | b:"(x)")`:          `[("a)":"|" | b:"(x)")]`,
		`v{a:1 b:2} -"v"{a:1|(-b:2)}`:   "[v{a:1 b:2} -v{a:1 | (-b:2)}]",
		"(v{a:1} | v.in{a:1}) (net):x)": `[(v{a:1} | v.in{a:1}) "(net)":"x)"]`,
	} {
		filters, err := ParseFilters(expression)
		if got := fmt.Sprint(filters); err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", expression, got, err, want)
		}
		fingerprint := (&Query{Filters: filters}).Fingerprint()
		if fingerprints[fingerprint] {
			t.Errorf("%s has the fingerprint of another expression", expression)
		}
		fingerprints[fingerprint] = true
	}
}

func TestMistakesInGroups(t *testing.T) {
	for expression, want := range map[string]string{
		"c:1 (a:1 | b:2":      `character 5: "(" is not closed`,
		"v{a:1 b:2":           `character 2: "{" is not closed`,
		"(a:1 | b:2}":         `want ")" before "}"`,
		"(a:1 | b:2))":        `")" closes no group`,
		"(a:1)(b:2)":          "want a space",
		"(a:1), (b:2)":        `leave out ","`,
		"()":                  `want a condition before ")"`,
		"v{}":                 `want a condition before "}"`,
		"(| a:1)":             `want a condition before "|"`,
		"(a:1 || b:2)":        `write | in place of "||"`,
		"(a:1 OR b:2)":        `write | in place of "OR"`,
		"(a:1|2)":             "status:paid,shipped",
		"a:1 | b:2":           "in parentheses",
		"(a:1)|(b:2)":         "in parentheses",
		"a:1|b:2":             "write (a:1 | b:2)",
		"(a:f(x) | b:2)":      `unexpected "(": quote`,
		"(a:(x) | b:2)":       `unexpected "(": quote`,
		"(a:1 | b:'x')":       "write b:x",
		"(a:1 | b!=x)":        "write -b:x",
		"(a:1 | b>1,5)":       "b>1.5",
		"v {a:1}":             "write v{…}",
		"v{a:1 in{a:1}}":      "write v.in{…} beside them",
		"v{a:1 in.a:1}":       "write it in v.in{…}, and not in v{…}",
		"l{a:1}":              `add "as: nested"`,
		"v{v.a:1}":            `no field "v.v.a"`,
		"(wrong:1 | other:2)": `; filter: the view has no field "other"`,
		"((((v{a:1}))))":      "more than 4 levels",

		strings.Repeat("(", 10_000):        "more than 4 levels",
		strings.Repeat("(a:1 | b:2) ", 33): "more than 64 conditions",
	} {
		if _, err := planned(expression); !errors.Is(err, ErrBadQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v, want %q", expression, err, want)
		}
	}
}

func TestNotesOfGroups(t *testing.T) {
	if p, err := planned("(a:1 | v{a:x%})"); err != nil || len(p.Notes) != 1 {
		t.Errorf("got %+v, %v", p, err)
	}
}

// Without groups, brackets are ordinary characters of paths and values. Such expressions keep their meaning.
func TestBracketsOutsideGroups(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	word := func(usual ...string) (text string) {
		if random.IntN(3) > 0 {
			return usual[random.IntN(len(usual))]
		}
		for range 1 + random.IntN(4) {
			text += []string{"a", "v", "(", ")", "{", "}", "|1"}[random.IntN(7)]
		}
		return text
	}
	ambiguous := 0
	for range 5000 {
		var want []Filter
		var texts, paths []string
		for range 1 + random.IntN(4) {
			f := Filter{Field: word("a", "(a", "v{a", "|b"), Op: Op(random.IntN(3)), Values: []string{word("1", "1)", "1}", "1|")}, Not: random.IntN(4) == 0}
			space := strings.Repeat(" ", random.IntN(4)/3)
			texts = append(texts, map[bool]string{true: "-"}[f.Not]+f.Field+space+opText[f.Op]+space+f.Values[0])
			want, paths = append(want, f), append(paths, f.Field)
		}
		expression := strings.Join(texts, " ")
		p, err := planned(expression, paths...)
		if err != nil {
			t.Fatalf("%s: %v", expression, err)
		}
		if got := exported(p.Normalized().Filters); !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: got %v, want %v", expression, got, want)
		}
		if filters, _ := ParseFilters(expression); slices.ContainsFunc(filters, Filter.IsGroup) {
			ambiguous++
		}
	}
	if ambiguous < 100 {
		t.Errorf("only %d expressions can also be read as groups", ambiguous)
	}
}

// exported returns filters without the other readings of their text.
func exported(filters []Filter) []Filter {
	for i := range filters {
		filters[i].plain, filters[i].mistake = nil, nil
	}
	return filters
}

func TestGroupStaysInItsParameter(t *testing.T) {
	filters, err := ParseFilters(JoinFilters([]string{"(a:1 | b:1)", "(a:1", "c:mine", "|b:2)"}))
	if got, want := fmt.Sprint(filters), `[(a:1 | b:1) "(a":1 c:mine "|b":"2)"]`; err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}
