package expr_test

import (
	"strings"
	"testing"

	"cel.dev/cel-go/cel"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

func TestAllTimes(t *testing.T) {
	cfg, variables := expr.Config{AllTimes: true, Variables: map[string]*cel.Type{}}, expr.Variables{}
	for name, text := range map[string]string{"never": "infinity", "always": "-infinity", "ides": "0044-03-15 BC", "day": "2026-01-01", "last": "9999-12-31"} {
		v, err := expr.ColumnValue(&row.Type{Class: row.Date}, row.Value{Kind: row.Text, Text: []byte(text)})
		if err != nil {
			t.Fatal(err)
		}
		cfg.Variables[name], variables[name] = cel.TimestampType, v
	}
	for text, want := range map[string]string{
		"[never, day, always, ides].sort()":                        `["-infinity","0044-03-15T00:00:00+00:00 BC","2026-01-01T00:00:00+00:00","infinity"]`,
		"never > last && always < ides && never != null":           "true",
		"never == never + duration('1h')":                          "true",
		"string(never) + ' %s'.format([always])":                   `"infinity -infinity"`,
		"last + duration('48h')":                                   `"10000-01-02T00:00:00+00:00"`,
		"ides - duration('24h')":                                   `"0044-03-14T00:00:00+00:00 BC"`,
		"ides.getFullYear()":                                       "-44",
		"(day - last).getHours() / 24":                             "-2912442",
		"day + (last - day) == last":                               "true",
		"(last - day) - (last - day) == duration('0s')":            "true",
		"duration('24h') < last - day && last - day < never - day": "true",
		"[day - never, duration('1s'), last - day].sort()":         `["-infinity","1s","251634988800s"]`,
		"never - always":                                           `"infinity"`,
		"never - never":                                            "infinity minus infinity",
		"never.getFullYear()":                                      "getFullYear has no value for infinity",
		"int(last - day)":                                          "beyond 292 years",
	} {
		program, problems := expr.NewEnv(cfg).Compile(text)
		if program == nil {
			t.Fatalf("%s: %v", text, problems)
		}
		result, err := program.Eval(variables)
		var got []byte
		if err == nil {
			got, err = expr.AppendJSON(nil, result.Value)
		}
		if string(got) != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s is %s, %v; want %s", text, got, err, want)
		}
	}
	for text, want := range map[string]string{"duration('-25h0.5s')": "-1 days -01:00:00.5", "last - day": "2912442 days", "day - never": "-infinity"} {
		program, _ := expr.NewEnv(cfg).Compile(text)
		if result, err := program.Eval(variables); err != nil || expr.IntervalOf(result.Value).String() != want {
			t.Errorf("%s is %v, %v; want the interval %s", text, result.Value, err, want)
		}
	}
	expect(t, expr.Config{}, map[string]string{"timestamp('9999-12-31T00:00:00Z') + duration('48h')": "error: overflow"})
}

func TestTextFunctions(t *testing.T) {
	expect(t, expr.Config{}, map[string]string{
		"data.tags.join()": `"bab"`, "[note].join(',')": `""`, "data.none.join(',')": "null",
		"upper('émile') + 'ÖL'.lower()": `"ÉMILEöl"`, "lower(note)": "null", "data.tags[0].upper()": `"B"`,
	})
}
