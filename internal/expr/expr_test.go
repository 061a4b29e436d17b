package expr_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/expr"
)

// declared has typed variables, as columns are, and data, as JSON is.
var declared = map[string]*cel.Type{
	"total": cel.NullableType(cel.DoubleType), "qty": cel.NullableType(cel.IntType), "weight": cel.NullableType(cel.DoubleType),
	"discount": cel.NullableType(cel.DoubleType), "note": cel.NullableType(cel.StringType), "stock": cel.NullableType(cel.IntType),
	"data": cel.DynType,
}

// run evaluates an expression. discount, note and stock are null, and weight is binary.
func run(t *testing.T, cfg expr.Config, text string) (expr.Result, error) {
	t.Helper()
	cfg.Variables = declared
	program, problems := expr.NewEnv(cfg).Compile(text)
	if program == nil {
		return expr.Result{}, errors.New(problems[0].String())
	}
	total, err := expr.Number("19.99")
	if err != nil {
		t.Fatal(err)
	}
	data, err := expr.JSONValue([]byte(`{"id": 1234567890123456789, "n": 99, "percent": 15, "price": 12345.67, "none": null, "tags": ["b", null, "a", "b"]}`))
	if err != nil {
		t.Fatal(err)
	}
	return program.Eval(expr.Variables{
		"total": total, "qty": 3, "weight": 0.1, "discount": types.NullValue, "note": types.NullValue, "stock": types.NullValue, "data": data,
	})
}

// expect compares results with their JSON. A wanted text that begins with "error: " is part of an error.
func expect(t *testing.T, cfg expr.Config, cases map[string]string) {
	t.Helper()
	for text, want := range cases {
		result, err := run(t, cfg, text)
		var got []byte
		if err == nil {
			got, err = expr.AppendJSON(nil, result.Value)
		}
		if part, fails := strings.CutPrefix(want, "error: "); fails && err != nil && strings.Contains(err.Error(), part) {
			continue
		}
		if err != nil || string(got) != want {
			t.Errorf("%s is %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestExactNumbers(t *testing.T) {
	expect(t, expr.Config{}, map[string]string{
		"10.10 + 20.20 >= 30.30":                 "true",
		"0.1 + 0.2":                              "0.3",
		"int(total * 100)":                       "1999",
		"total * qty":                            "59.97",
		"(total * 2 + 1) * total":                "819.1902",
		"[data.id, total * 100]":                 "[1234567890123456789,1999]",
		"data.id + 0.5":                          "1234567890123456789.5",
		"string(data.id * 1.0)":                  `"1234567890123456789"`,
		"string(data.price * 100)":               `"1234567"`,
		"string(12.50)":                          `"12.5"`,
		"data.id * 1.0 == data.id + 1":           "false",
		"['é', -0.10000000000000000001, - 2.50]": `["é",-0.10000000000000000001,-2.5]`,
		"1 +\n .10000000000000000001e1":          "2.0000000000000000001",
		"double('0.1') * 3":                      "0.3",
		"weight * 3":                             "0.30000000000000004",
		"weight == 0.1":                          "true",
		"math.sqrt(-1) < 1 || math.sqrt(-1) >= 1.0 || math.sqrt(-1) == math.sqrt(-1)": "false",
		"99 / 2":                                "49",
		"data.n / 2":                            "49",
		"data.n / 2.0":                          "49.5",
		"0.3 / 0.1":                             "3",
		"10 / 3.0":                              "3.3333333333333335",
		"total / 0":                             `"Infinity"`,
		"qty / 0":                               "error: division by zero",
		"data.id * data.id":                     "error: overflow",
		"int(data.id * 10.0)":                   "error: overflow",
		"uint(-0.5)":                            "error: overflow",
		"1e300 * 1e300":                         `"Infinity"`,
		"1e300 * 1e300 / 1e299":                 "1e+301",
		"1e300 * 1e300 * 1e300 * 1e300 / 1e300": `"Infinity"`,
		"qty == 3.0 && qty in [3.0] && 3.0 in [qty] && [qty] == [3.0]": "true",
		"(qty > 1 ? 1 : 2.5) / 2":                                      "0.5",
		"[5, 6][dyn(1.0)] + {1.5: 1}[0.5 * 3]":                         "7",
		"type(total) == double":                                        "true",
		"'%.2f %s'.format([total * 100, [0.5]])":                       `"1999.00 [0.5]"`,
		"math.abs(data['n'])":                                          "99",
	})
}

func TestRounding(t *testing.T) {
	expect(t, expr.Config{}, map[string]string{
		"math.round(data.price * 100)": "1234567",
		"math.round(qty)":              "3",
		"round(1.005, 2)":              "1.01",
		"round(-2.5)":                  "-3",
		"round(1250, -2)":              "1300",
		"round(10 / 3.0, 2) * 3":       "9.99",
		"round(total, 1000000000000)":  "19.99",
		"round(total, -1000000000000)": "0",
		"round(total / 0, 2)":          `"Infinity"`,
		"round(total, data.price)":     "error: no such overload",
		"[math.ceil(0.0001), math.floor(-0.0001), math.trunc(-1.9), math.round(0.49999999999999999999)]": "[1,-1,-1,0]",
	})
}

func TestNulls(t *testing.T) {
	expect(t, expr.Config{}, map[string]string{
		"total - discount":                            "null",
		"!(discount > 1)":                             "null",
		"note.upperAscii()":                           "null",
		"note.matches('a')":                           "null",
		"discount > 1 && false":                       "false",
		"discount > 1 || true":                        "true",
		"discount > 1 || false":                       "null",
		"false && 1 / 0 > 1":                          "false",
		"discount > 1 ? 'a' : 'b'":                    `"b"`,
		"note != 'draft'":                             "true",
		"total - discount == null":                    "true",
		"note in ['a']":                               "false",
		"'a' in data.none":                            "null",
		"data.tags.exists(t, t > 'x')":                "null",
		"data.tags.exists(t, t > 'a')":                "true",
		"data.tags.all(t, t > 'a')":                   "false",
		"data.tags.filter(t, t > 'a')":                `["b","b"]`,
		"data.none.map(t, t)":                         "null",
		"[1].map(i, data.none.map(t, t))":             "[null]",
		"math.greatest(1, 2, discount)":               "null",
		"data.absent != 'x'":                          "error: no such key",
		"discount + data.absent":                      "error: no such key",
		"total - coalesce(discount, 0)":               "19.99",
		"coalesce(data.absent.x, data.tags[9], note)": "null",
		"coalesce(data.none, note, 'x', string(1/0))": `"x"`,
		"coalesce(1 / 0, 1)":                          "error: division by zero",
		"coalesce(qty)":                               "error: coalesce needs 2 to 32 arguments",
		"coalesce(qty, 'x')":                          "error: no matching overload",
		"data.?absent.orValue(0)":                     "0",
		"optional.of(total).orValue(0)":               "19.99",
		"qty > 1 ? (qty > 5 ? 7 : null) : null":       "null",
		"qty > 1 ? 1.5 : (qty > 5 ? 2 : null)":        "1.5",
		"qty > 1 ? [1] : null":                        "error: '_?_:_' applied to '(bool, list(int), null)'",
		"qty ? 1 : null":                              "error: '_?_:_' applied to '(int, int, null)'",
	})
}

func TestFunctions(t *testing.T) {
	expect(t, expr.Config{}, map[string]string{
		"data.tags.sort()":                                                `["a","b","b",null]`,
		"data.tags.distinct()":                                            `["b",null,"a"]`,
		"[2, 0.5, weight, total].sort()":                                  "[0.1,0.5,2,19.99]",
		"[1, 1.0, [1], [1.0], '1', 0.0, -0.0].distinct()":                 `[1,[1],"1",0]`,
		"[{'a': 2.5}, {'a': 1.5}].sortBy(x, x.a)":                         `[{"a":1.5},{"a":2.5}]`,
		"[1, 'a'].sort()":                                                 "error: cannot be sorted",
		"[[0.1], [0.2]].flatten().map(x, x * 3)":                          "[0.3,0.6]",
		"size(lists.range(50000).distinct())":                             "50000",
		"html.unescape(regex.replace('<p>a &amp; b</p>', '<[^>]*>', ''))": `"a & b"`,
		`regex.replace('ab', '(a)(b)', r'\2\1$1')`:                        `"ba$1"`,
		"regex.replace(note, '(', '')":                                    "error: CEL: error parsing regexp",
		"timestamp('noon')":                                               "error: CEL: ",
		"urlencode('a b/c')":                                              `"a%20b%2Fc"`,
		"timestamp('2026-01-31T12:00:00Z').getHours()":                    "12",
		"now()": "error: undeclared reference",
	})
}

func TestRequiredNamesTheNullOperand(t *testing.T) {
	for text, want := range map[string]string{
		"total - discount":                         "discount is null; give it a default with coalesce(discount, …)",
		"(data.none + 1) * coalesce(discount, 0)":  "data.none is null",
		"'/orders/' + string(data.tags[1])":        "data.tags[1] is null",
		"coalesce(data.none, discount * 2)":        "discount is null",
		"total * stock":                            "stock is null",
		"qty > 1 ? stock : 2.5":                    "",
		"data.none.map(x, x)":                      "data.none is null",
		"discount > 1 && true":                     "discount is null",
		"math.least([discount, total])":            "an operand is null",
		"discount":                                 "",
		"discount > 1 ? total : null":              "",
		"discount * 2 == null ? null : total":      "",
		"coalesce(discount * 2, data.none)":        "",
		"[discount * 2]":                           "",
		"discount > 1 || true ? data.none : total": "",
	} {
		result, err := run(t, expr.Config{}, text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if err := result.Required(); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestRefuseNull(t *testing.T) {
	expect(t, expr.Config{RefuseNull: true}, map[string]string{
		"discount > 1 ? 1 : 2":      "error: discount is null",
		"data.none ? 1 : 2":         "error: data.none is null",
		"discount > 1 || true":      "true",
		"coalesce(discount * 2, 0)": "0",
	})
}

func TestRefuseFraction(t *testing.T) {
	expect(t, expr.Config{RefuseFraction: true}, map[string]string{
		"data.price * 100":           "1234567",
		"data.price * 10":            "error: has the type int",
		"[data.price * 10]":          "error: has the type int",
		"data.price * 10.0":          "123456.7",
		"data.price * 10 > 0 ? 1: 2": "1",
	})
}

func TestExactQuotients(t *testing.T) {
	expect(t, expr.Config{ExactQuotients: true}, map[string]string{
		"data.price * (data.percent / 100)":            "1851.8505",
		"[data.id, data.price * (data.percent / 100)]": "[1234567890123456789,1851.8505]",
		"data.n / 2":                           "49",
		"[data.n / 2, qty > 1 ? 1 : 2.5]":      "[49,1]",
		"math.round(data.n / 2)":               "50",
		"int(data.price * 100) / 2":            "617283",
		"[data.tags[1 / 2], data.price * 100]": `["b",1234567]`,
	})
}

func TestWarnings(t *testing.T) {
	typeOf := func(path string) *cel.Type {
		return map[string]*cel.Type{"data.price": cel.DoubleType, "data.id": cel.IntType}[path]
	}
	for text, want := range map[string]string{
		"data.n / 2":              "CEL, column 8: / drops the fraction if both numbers are whole, so 99 / 2 is 49; write / 2.0 to keep it, or int(data.n) / 2 to drop it",
		"data.n * 3 / 100":        "write / 100.0",
		"data.n / data.percent":   "write double(…)",
		"data.n / 2.0":            "",
		"int(data.n) / 2":         "",
		"qty / 2":                 "",
		"data.n * total / 2":      "",
		"data.n * data.price / 2": "",
		"data.id / 2":             "",
	} {
		program, problems := expr.NewEnv(expr.Config{Variables: declared}).Compile(text)
		if program == nil {
			t.Fatalf("%s: %v", text, problems)
		}
		if got := program.Warnings(typeOf); (len(got) == 0) != (want == "") || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: %v, want %q", text, got, want)
		}
	}
}

// The cost of a call depends on the size of its operands.
func TestCostLimit(t *testing.T) {
	long := "'" + strings.Repeat("a", 2000) + "'"
	const exceeded = "error: cost limit exceeded"
	expect(t, expr.Config{CostLimit: 150}, map[string]string{
		"size(lists.range(100))":            "100",
		"size(lists.range(100).sort())":     exceeded,
		"size(lists.range(100).distinct())": exceeded,
		"0.5 in lists.range(100)":           exceeded,
		long + " == " + long:                exceeded,
		"1e300 * 1e300 * 1e300 * 1e-300 * 1e300 * 1e-300 * 1e300 * 1e-300 > 0": exceeded,
	})
}

func TestContextEndsALoop(t *testing.T) {
	program, problems := expr.NewEnv(expr.Config{}).Compile("lists.range(1000).all(a, lists.range(1000).all(b, true)) || true")
	if program == nil {
		t.Fatal(problems)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if result, err := program.EvalContext(ctx, expr.Variables{}); !errors.Is(err, context.Canceled) || result.Cost > 10_000 {
		t.Errorf("%v after a cost of %d", err, result.Cost)
	}
}
