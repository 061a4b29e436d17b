package pattern

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// decode returns an event as Match expects it.
func decode(t testing.TB, text string) any {
	t.Helper()
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return v
}

// exact has the results that differ, because Match does not convert numbers to doubles.
var exact = map[string]string{"range against a number that no double holds": "yes"}

// The results in patterns.tsv are those of AWS's own library, event-ruler 2.1.0.
func TestResultsOfEventBridge(t *testing.T) {
	text, err := os.ReadFile("testdata/patterns.tsv")
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if len(lines) != 135 {
		t.Errorf("%d cases, want 135", len(lines))
	}
	for _, line := range lines {
		fields := strings.Split(line, "\t")
		pattern, event, want, name := fields[0], decode(t, fields[1]), fields[2], fields[3]
		if other, ok := exact[name]; ok {
			want = other
		}
		p, err := Compile([]byte(pattern))
		got := "invalid"
		if err == nil {
			got = map[bool]string{true: "yes", false: "no"}[p.Match(event)]
			if mismatches := p.Explain(event); (len(mismatches) == 0) != (got == "yes") {
				t.Errorf("%s: %s and %s: Match says %s, Explain %v", name, pattern, fields[1], got, mismatches)
			}
		}
		if got != want {
			t.Errorf("%s: %s and %s: %s, want %s (%v)", name, pattern, fields[1], got, want, err)
		}
	}
}

func compileText(t testing.TB, text string) *Pattern {
	t.Helper()
	p, err := Compile([]byte(text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return p
}

func TestErrorListsAllProblems(t *testing.T) {
	operators := strings.Join(operators, ", ")
	_, err := Compile([]byte(`{
		"source": "shop",
		"detail": {
			"total": [{"numeric": [">", "100"]}],
			"$or": [{"country": [{"anything_but": "DE"}]}, {"lines": [{"sku": ["A"]}]}, 7]
		}
	}`))
	want := `source: write the value in a list: ["shop"]
detail.total: numeric needs a number without quotes after ">", not "100"
detail.$or[0].country: there is no operator "anything_but"; use one of ` + operators + `
detail.$or[1].lines: there is no operator "sku". For a field below, write an object in place of the list: {"sku": […]}. ` +
		`The operators are ` + operators + `
detail.$or[2]: 7 is not an object with fields, such as {"total": [1]}`
	if err == nil || err.Error() != want {
		t.Errorf("the error is\n%v\nwant\n%s", err, want)
	}
}

func TestInvalidPatterns(t *testing.T) {
	many := func(n int, text string) string { return strings.TrimSuffix(strings.Repeat(text+",", n), ",") }
	fields := func(n int, list string) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, `,"f%d":%s`, i, list)
		}
		return "{" + b.String()[1:] + "}"
	}
	ten := `{"$or":[` + many(10, `{"a":[1]}`) + `]}`
	for text, want := range map[string]string{
		``:                                  "the pattern is not JSON: line 1, column 1: unexpected end of JSON input",
		"{\n  \"a\": [1,]\n}":               "the pattern is not JSON: line 2, column 11: invalid character ']'",
		`{"a":[1]} {}`:                      "the pattern is not JSON: line 1, column 11",
		`["a"]`:                             "a pattern is an object",
		`{"a":[[1]]}`:                       "a: a list within the list",
		`{"a":[{}]}`:                        "a: an object in a list has one operator",
		`{"a":[1e2000000]}`:                 "a: the exponent of 1e2000000 is beyond 1000000",
		`{"a":[{"regex":"a.*"}]}`:           `a: there is no operator "regex"; use {"wildcard": "a*z"}`,
		`{"a":[{"numeric":[">",5,"<",3]}]}`: "a: no number is > 5 and < 3",
		`{"a":[{"prefix":{"suffix":"a"}}]}`: `a: prefix needs a text, or {"equals-ignore-case": "…"}`,
		`{"a":[{"anything-but":{"wildcard":[]}}]}`:                                            "a: wildcard in anything-but needs a text",
		`{"a":{"exists":false}}`:                                                              `a: write the operator in a list: [{"exists": false}]`,
		`{"$or":{"a":[1]}}`:                                                                   "$or: $or needs a list of two or more objects",
		`{"a":"` + strings.Repeat("a", TextMax) + `"}`:                                        "the pattern is larger than 64 KiB",
		fields(FieldsMax+1, `[1]`):                                                            "f256: the pattern has more than 256 fields",
		`{"a":[` + many(ValuesMax+1, `1`) + `]}`:                                              "a: the pattern has more than 4096 values",
		`{"a":[{"anything-but":[` + many(ValuesMax, `1`) + `]}]}`:                             "a: the pattern has more than 4096 values",
		`{"a":[{"wildcard":"` + strings.Repeat("a*", WildcardsMax+1) + `"}]}`:                 "a: the pattern has more than 256 stars",
		strings.Repeat(`{"a":`, 33) + `[1]` + strings.Repeat(`}`, 33):                         "the pattern has more than 32 levels",
		`{"a` + strings.Repeat(`.a`, 32) + `":[1]}`:                                           "the pattern has more than 32 levels",
		strings.Repeat(`{"$or":[{"a":[1]},`, 40) + `{}` + strings.Repeat(`]}`, 40):            "the pattern has more than 32 levels",
		`{"a":` + ten + `,"b":` + ten + `,"c":` + ten + `,"d":{"$or":[{"a":[1]},{"b":[1]}]}}`: "the lists of $or have more than 1000 combinations",
		fields(100, `1`): "and 80 more problems",
	} {
		if _, err := Compile([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: the error is %v, want %q", text, err, want)
		}
	}
	compileText(t, `{"a":`+ten+`,"b":`+ten+`,"c":`+ten+`}`)
	compileText(t, fields(FieldsMax, `[1]`))
}

func TestFromValue(t *testing.T) {
	p, err := FromValue(map[string]any{
		"detail": map[string]any{
			"a":   []any{1, int64(-2), uint64(math.MaxUint64), 2.5, json.Number("9007199254740993")},
			"b":   []any{"x", true, nil, map[string]any{"prefix": "y"}},
			"$or": []any{map[string]any{"b": []any{"inside"}}, map[string]any{"c": []any{1}}},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	for event, want := range map[string]bool{
		`{"detail":{"a":18446744073709551615,"b":null,"c":1}}`: true,
		`{"detail":{"a":9007199254740993,"b":"yes","c":1}}`:    true,
		`{"detail":{"a":9007199254740992,"b":"yes","c":1}}`:    false,
		`{"detail":{"a":2.5,"b":"inside"}}`:                    true,
		`{"detail":{"a":-2,"b":"x"}}`:                          false,
	} {
		if got := p.Match(decode(t, event)); got != want {
			t.Errorf("%s: Match is %t", event, got)
		}
	}
	if got := strings.Join(p.Paths(), " "); got != "detail.a detail.b detail.c" {
		t.Errorf("the paths are %s", got)
	}

	type unknown struct{}
	_, err = FromValue(map[string]any{"detail": map[string]any{
		"a": []any{0.1234567890123456},
		"b": []any{time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)},
		"c": []any{math.Inf(1)},
		"d": []any{unknown{}},
		"e": map[any]any{1: 2},
	}})
	want := `detail.a: 0.1234567890123456 has more than 15 digits and may have been rounded when it was read; use fewer digits
detail.b: a date without quotes; write it as a text, such as "2026-12-24"
detail.c: +Inf is not a number in JSON
detail.d: a value of type pattern.unknown; write it as a text, in quotes
detail.e: the name of a field is not a text; write it in quotes`
	if err == nil || err.Error() != want {
		t.Errorf("the error is\n%v\nwant\n%s", err, want)
	}
	if _, err := FromValue(map[string]any{"a": slices.Repeat([]any{"text"}, TextMax)}); !errors.Is(err, errSize) {
		t.Errorf("a large value: %v", err)
	}
}
