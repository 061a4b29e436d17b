package expr_test

import (
	"errors"
	"testing"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/expr"
)

func TestAppend(t *testing.T) {
	env, err := cel.NewEnv()
	if err != nil {
		t.Fatal(err)
	}
	for expression, want := range map[string]string{
		`null`:                      `null`,
		`9223372036854775807`:       `9223372036854775807`,
		`1u`:                        `1`,
		`10.5`:                      `10.5`,
		`0.0 / 0.0`:                 `"NaN"`,
		`"a\"b\n"`:                  `"a\"b\n"`,
		`b"\x00\xff"`:               `"\\x00ff"`,
		`duration("90s")`:           `"90s"`,
		`{"b": [1, true], "a": {}}`: `{"a":{},"b":[1,true]}`,
		`timestamp("2026-12-01T10:00:00.5+02:00")`: `"2026-12-01T08:00:00.5+00:00"`,
	} {
		ast, issues := env.Compile(expression)
		if issues.Err() != nil {
			t.Fatal(issues.Err())
		}
		program, err := env.Program(ast)
		if err != nil {
			t.Fatal(err)
		}
		v, _, err := program.Eval(map[string]any{})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := expr.AppendJSON(nil, v); err != nil || string(got) != want {
			t.Errorf("%s is %s (%v), want %s", expression, got, err, want)
		}
	}
	if _, err := expr.AppendJSON(nil, types.IntType); !errors.Is(err, expr.ErrNoJSON) {
		t.Errorf("a type is written: %v", err)
	}
}
