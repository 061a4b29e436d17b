package keyform

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

func parse(t testing.TB, text string) Form {
	t.Helper()
	_, f, err := Parse(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return f
}

func valuesOf(f Form, text string) (values []string) {
	f.Each([]byte(text), func(value []byte) bool {
		values = append(values, string(value))
		return true
	})
	return values
}

func textValue(text string) row.Value { return row.Value{Kind: row.Text, Text: []byte(text)} }

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"id":                              "id",
		"LOWER ( e mail )":                "lower(e mail)",
		`json(meta,'a,b', "x""y", '', 0)`: `json(meta, "a,b", "x""y", "", 0)`,
		"text(each(ids))":                 "text(each(ids))",
		"prefixes(lower(json(m)),4)":      "prefixes(lower(json(m)), 4)",
		"day(at, UTC)":                    "day(at)",
		"month(at, 'Europe/Berlin')":      "month(at, Europe/Berlin)",
	} {
		column, f, err := Parse(text)
		if got := f.Format(column); err != nil || got != want {
			t.Errorf("%s is %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"upper(a)":                     "there is no form upper()",
		"json(meta":                    "put a form with commas in quotes",
		"lower()":                      "a name is missing",
		"lower(a, b)":                  "write lower(column)",
		"lower(a) b":                   `unexpected "b"`,
		"lower('a)":                    "the closing ' is missing",
		"prefixes(a)":                  "write prefixes(column, length)",
		"prefixes(a, 0)":               "from 1 to 1000",
		"prefixes(each(a), 2)":         "prefixes() cannot be applied to each(a)",
		"each(lower(a))":               "each() cannot be applied to lower(a)",
		"day(a, Mars/Olympus)":         "there is no time zone",
		"day(a, Local)":                "there is no time zone",
		"day(a, '')":                   "there is no time zone",
		"json(a, \x00)":                "zero bytes",
		strings.Repeat("lower(", 1000): "at most 1024 bytes",
	} {
		if _, _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v, want %q", text, err, want)
		}
	}
}

// The mirror stores this form.
func TestJSONOfAForm(t *testing.T) {
	for text, want := range map[string]string{
		"lower(each(json(m, a, b)))": `{"json":true,"path":"a\u0000b\u0000","elements":true,"lower":true}`,
		"prefixes(text(id), 4)":      `{"step":4}`,
		"day(at, Europe/Berlin)":     `{"period":"day","zone":"Europe/Berlin"}`,
	} {
		if got, err := json.Marshal(parse(t, text)); err != nil || string(got) != want {
			t.Errorf("%s: %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestStoredStepsOfForms(t *testing.T) {
	for want, f := range map[string]Form{
		`{"trim":true,"lower":true}`:                              parse(t, "lower(c)").For(&row.Type{Class: row.String, Name: "character"}),
		`{"period":"day","zone":"Europe/Berlin","from_utc":true}`: parse(t, "day(c, Europe/Berlin)").For(&row.Type{Class: row.Timestamp}),
		`{"period":"week"}`:                                       parse(t, "week(c)"),
		`{"period":"quarter"}`:                                    parse(t, "quarter(c)"),
		`{"equal":"number"}`:                                      {Equal: sqlvalue.Number},
	} {
		if got, err := json.Marshal(f); err != nil || string(got) != want {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
	if parse(t, "day(c, Europe/Berlin)").For(&row.Type{Class: row.TimestampTZ}).FromUTC {
		t.Error("a timestamptz is converted from UTC")
	}
}

// Postgres cannot be asked about these values, or its answer depends on the locale.
func TestValues(t *testing.T) {
	for _, c := range []struct {
		form, text string
		want       []string
	}{
		{"lower(c)", "ÄΣİẞ\xffA", []string{"äσiß\xffa"}},
		{"json(c, a)", `{"a": "x\u0000"}`, nil},
		{"json(c, a)", `{"a": {"b": 1}}`, nil},
		{"each(json(c))", `[1, [2], {"a": 3}, null, "4"]`, []string{"1", "4"}},
		{"each(json(c))", `{"a": 1}`, nil},
		{"each(c)", "no array", nil},
		{"day(c)", "no date", nil},
	} {
		if got := valuesOf(parse(t, c.form), c.text); !slices.Equal(got, c.want) {
			t.Errorf("%s of %q: %q, want %q", c.form, c.text, got, c.want)
		}
	}
}

func TestKeys(t *testing.T) {
	forms := []Form{{Lower: true}, {Elements: true}, {}}
	values := []row.Value{textValue("A"), textValue("{10,9,NULL,10,x}"), textValue("7")}
	var keys Keys
	check := func(want ...string) {
		t.Helper()
		if keys.Len() != len(want) {
			t.Fatalf("%d keys, want %d", keys.Len(), len(want))
		}
		for i, element := range want {
			if key := row.KeyOf("a", element, "7"); string(keys.At(i)) != string(key) || !Has(forms, values, key) {
				t.Errorf("key %d is %q, want %q", i, keys.At(i), key)
			}
		}
	}
	keys.Set(forms, values)
	check("9", "10", "x")
	keys.SortByPosition()
	check("10", "9", "x")
	if Has(forms, values, row.KeyOf("a", "1", "7")) {
		t.Error("the row has a key of another element")
	}
	values[2] = row.Value{Kind: row.Null}
	keys.Set(forms, values)
	check()
}

func TestLimitsOfKeys(t *testing.T) {
	array := func(element string, n int) string { return "{" + strings.Repeat(element+",", n-1) + element + "}" }
	for _, c := range []struct {
		form       Form
		fits, over string
	}{
		{Form{Elements: true}, array("1", MaxKeys), array("1", MaxKeys+1)},
		{Form{Elements: true}, array(strings.Repeat("x", 1023), MaxBytes/1024), array(strings.Repeat("x", 1024), MaxBytes/1024)},
		{Form{Step: 1}, strings.Repeat("é", MaxPrefixes), strings.Repeat("é", MaxPrefixes+1)},
	} {
		var keys Keys
		if !keys.Set([]Form{c.form}, []row.Value{textValue(c.fits)}) {
			t.Errorf("%+v: a row at the limit is refused", c.form)
		}
		if keys.Set([]Form{c.form}, []row.Value{textValue(c.over)}) || keys.Len() > 0 {
			t.Errorf("%+v: a row beyond the limit has %d keys", c.form, keys.Len())
		}
	}
}

func TestRules(t *testing.T) {
	if rules := parse(t, "day(c)").Rules() + parse(t, "each(json(c))").Rules(); rules != "" {
		t.Errorf("forms that depend on nothing have the rules %q", rules)
	}
	if rules := parse(t, "lower(c)").Rules(); !strings.HasPrefix(rules, "Unicode 1") {
		t.Errorf("lower has the rules %q", rules)
	}
	if zoneRules("Europe/Berlin") == zoneRules("Europe/Paris") { // they differ only in the past
		t.Error("two zones have the same rules")
	}
	if zoneRules("Etc/UTC") != zoneRules("Etc/GMT") {
		t.Error("the rules depend on more than the offsets")
	}
}

// FuzzForms checks that a form reads back as itself, and that it gives valid keys for any text.
func FuzzForms(f *testing.F) {
	f.Add("each(json(c, a, -1))", `{"a": [[1, "\"]"], [2,`)
	f.Add("json(c, '')", `{"": "\`)
	f.Add("hour(c, Asia/Kathmandu)", "9999999-99-99 99:99:99.9-99:99 BC")
	f.Add("prefixes(lower(c), 1)", "\xff\xc3İ")
	f.Fuzz(func(t *testing.T, text, value string) {
		column, form, err := Parse(text)
		if err != nil || strings.ContainsRune(value, 0) {
			return
		}
		if again, same, err := Parse(form.Format(column)); len(text) < maxLength/4 && (err != nil || again != column || same != form) {
			t.Errorf("%q reads back as %q, %+v, %v", text, again, same, err)
		}
		var keys Keys
		forms, values := []Form{form}, []row.Value{textValue(value)}
		keys.Set(forms, values)
		for i := range keys.Len() {
			if !Has(forms, values, keys.At(i)) {
				t.Errorf("%s of %q has no key %q", text, value, keys.At(i))
			}
		}
	})
}
