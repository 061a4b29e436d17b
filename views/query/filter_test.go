package query

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

func TestParseFilters(t *testing.T) {
	for expression, want := range map[string][]Filter{
		"":                     nil,
		"  \t\n":               nil,
		"a:b":                  {{Field: "a", Values: []string{"b"}}},
		"a=b":                  {{Field: "a", Values: []string{"b"}}},
		"a:b,c  d.e>=1":        {{Field: "a", Values: []string{"b", "c"}}, {Field: "d.e", Op: Gte, Values: []string{"1"}}},
		"a<1 a<=1 a>1":         {{Field: "a", Op: Lt, Values: []string{"1"}}, {Field: "a", Op: Lte, Values: []string{"1"}}, {Field: "a", Op: Gt, Values: []string{"1"}}},
		"-a:b":                 {{Field: "a", Values: []string{"b"}, Not: true}},
		"a:-1":                 {{Field: "a", Values: []string{"-1"}}},
		"a:*":                  {{Field: "a", Op: Exists}},
		"-a:*":                 {{Field: "a", Op: Exists, Not: true}},
		"a:b*":                 {{Field: "a", Op: Prefix, Values: []string{"b"}}},
		`a:"b*"`:               {{Field: "a", Values: []string{"b*"}}},
		`a:"b c"*`:             {{Field: "a", Op: Prefix, Values: []string{"b c"}}},
		`a:b,"c; d"`:           {{Field: "a", Values: []string{"b", "c; d"}}},
		`a:"",x`:               {{Field: "a", Values: []string{"", "x"}}},
		`a:"say \"hi\" \\",b`:  {{Field: "a", Values: []string{`say "hi" \`, "b"}}},
		`"a b":c`:              {{Field: "a b", Values: []string{"c"}}},
		`-"-a":c`:              {{Field: "-a", Values: []string{"c"}, Not: true}},
		"t>=2026-01-31T12:30Z": {{Field: "t", Op: Gte, Values: []string{"2026-01-31T12:30Z"}}},
		"at:10:30":             {{Field: "at", Values: []string{"10:30"}}},
		"größe:ß,日本":           {{Field: "größe", Values: []string{"ß", "日本"}}},
		"a >= 1  b: c, d ,e f =g": {
			{Field: "a", Op: Gte, Values: []string{"1"}}, {Field: "b", Values: []string{"c", "d", "e"}}, {Field: "f", Values: []string{"g"}},
		},
		"ip:::1":                 {{Field: "ip", Values: []string{"::1"}}},
		"url: http://x/?a=b&c=d": {{Field: "url", Values: []string{"http://x/?a=b&c=d"}}},
		"city:'s-Gravenhage":     {{Field: "city", Values: []string{"'s-Gravenhage"}}},
		"tag:env:prod,team:core": {{Field: "tag", Values: []string{"env:prod", "team:core"}}},
		`a:"'b'","c;d:e"`:        {{Field: "a", Values: []string{"'b'", "c;d:e"}}},
	} {
		got, err := ParseFilters(expression)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %+v, %v, want %+v", expression, got, err, want)
		}
	}
}

func TestFilterQuotesEveryWhiteSpace(t *testing.T) {
	for _, value := range []string{"a b", "a\u00a0", "\u2028", "a\u3000"} {
		if got, want := (Filter{Field: "f", Values: []string{value}}).String(), `f:"`+value+`"`; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestParseFiltersSaysWhere(t *testing.T) {
	for expression, want := range map[string]string{
		"a":                                "want an operator",
		"a b:c":                            "want an operator",
		":b":                               "character 1: want a field",
		"a:":                               "character 3: want a value",
		"a: b:c":                           "want a value",
		"a:b,":                             "want a value",
		"a>1,2":                            `unexpected ","`,
		"a>*":                              "want a value",
		"a:**":                             `unexpected "*"`,
		"a:b*,c*":                          `unexpected ","`,
		"a:b,c*":                           "prefix",
		`a:"b`:                             "not closed",
		`a:"b\n"`:                          "backslash",
		`a:"b"c`:                           `unexpected "c"`,
		"ß:ok ø!>":                         "character 9: want a value",
		"a:\xff":                           "UTF-8",
		strings.Repeat("a:b ", 65):         "more than 64",
		"a:" + strings.Repeat("x,", 2000):  "more than 1024",
		"a:" + strings.Repeat("x", 20_000): "bytes",
	} {
		_, err := ParseFilters(expression)
		if !errors.Is(err, ErrBadQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: %v, want %q", expression, err, want)
		}
	}
}

// TestConditionsOfOtherLanguages checks that conditions in the syntax of other languages are refused with the right
// form.
func TestConditionsOfOtherLanguages(t *testing.T) {
	for expression, want := range map[string]string{
		"“status:paid”":             "write status:paid",
		"'status:paid' a:b":         "write status:paid",
		"status==paid":              "write status:paid",
		"status===paid":             "write status:paid",
		"status!=paid":              "write -status:paid",
		"!status:paid":              "write -status:paid",
		"-status != paid":           "write status:paid",
		"status<>paid":              "write -status:paid",
		"status:!paid":              "write -status:paid",
		"status::paid":              "write status:paid",
		"total=>100":                "write total>=100",
		"total:>100":                "write total>100",
		"total:<=100":               "write total<=100",
		"status:'paid'":             "write status:paid",
		"status = 'paid'":           "write status = paid",
		"status:“paid”":             "write status:paid",
		"status:„paid“ a:b":         "write status:paid",
		"status:‘paid’":             "write status:paid",
		"status:a,'b'":              "write status:a,b",
		"name:'Ada Lovelace'":       `write name:"Ada Lovelace"`,
		"name:Ada Lovelace":         `name:"Ada Lovelace"`,
		"a:1;b:2":                   "write a:1 b:2",
		"a:1&&b:2":                  "write a:1 b:2",
		"a:1&b:2":                   "write a:1 b:2",
		"a:1; b:2":                  "write a:1,",
		"a:1 AND b:2":               `leave out "AND"`,
		"a:1 && b:2":                `leave out "&&"`,
		"a:1 or b:2":                "paid,shipped",
		"NOT a:1":                   "-status:paid",
		"a:1, b:2":                  `want a value before "b:2"`,
		"total>1,5":                 "total>1.5",
		"total>=1,50 a:b":           "1.50",
		"at>=2026-01-31 12:00":      "2026-01-31T12:00",
		"at<2026-01-31T12:00 02:00": "%2B",
	} {
		_, err := ParseFilters(expression)
		if !errors.Is(err, ErrBadQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", expression, err, want)
		}
	}
}

// FuzzParseFilters checks that what is read can be written and read again.
func FuzzParseFilters(f *testing.F) {
	for _, seed := range []string{"a:b,c -d>=1", `"x y":"q\"\\",* z:p*`, "a:*", `-"-a"<"=b"`, "a=-1", "-(a:1 b:* | v{c:x* (d<1|e>2)})", "(a:1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, expression string) {
		filters, err := ParseFilters(expression)
		if err != nil {
			return
		}
		var texts []string
		for _, filter := range filters {
			texts = append(texts, filter.String())
		}
		again, err := ParseFilters(strings.Join(texts, " "))
		if errors.Is(err, ErrBadQuery) && len(strings.Join(texts, " ")) > FilterBytesMax {
			return
		}
		if err != nil || !reflect.DeepEqual(exported(filters), exported(again)) {
			t.Errorf("%q became %q: %+v, %v", expression, texts, again, err)
		}
	})
}
