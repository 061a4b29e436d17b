package expr_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"cel.dev/cel-go/cel"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// typedNumber is a value of a column. Its text is "" for null.
type typedNumber struct {
	typ  row.Type
	text string
}

func (n typedNumber) sql() string { return fmt.Sprintf("nullif('%s', '')::%s", n.text, n.typ.Name) }

func numbersForPowers(random *rand.Rand) (all []typedNumber) {
	add := func(typ row.Type, texts ...string) {
		for _, text := range append(texts, "", "0", "1", "-2", "3", "100") {
			all = append(all, typedNumber{typ, text})
		}
	}
	fraction := func() string { return fmt.Sprintf("%d.%02d", random.IntN(9)+1, random.IntN(100)) }
	add(row.Type{Name: "bigint", Class: row.Int}, "1000", strconv.Itoa(random.IntN(50)))
	add(numeric, "0.5", "-1.5", "6.25", "1.1", "NaN", fraction())
	add(row.Type{Name: "double precision", Class: row.Float}, "0.5", "-1.5", "1.0000001", "1e-300", "NaN", "Infinity", "-Infinity", fraction())
	add(row.Type{Name: "real", Class: row.Float}, "0.1")
	return all
}

// TestPowersEqualSQL compares results and errors. Postgres may be wrong in the last digits, but not in a whole result.
func TestPowersEqualSQL(t *testing.T) {
	conn := devstack.Postgres(t).Conn(t.Context())
	check := func(call string, a, b typedNumber) {
		program := compileOver(t, call, map[string]row.Type{"a": a.typ, "b": b.typ})
		variables := expr.Variables{}
		for name, n := range map[string]typedNumber{"a": a, "b": b} {
			value := row.Value{Kind: row.Text, Text: []byte(n.text)}
			if n.text == "" {
				value = row.Value{Kind: row.Null}
			}
			var err error
			if variables[name], err = expr.ColumnValue(&n.typ, value); err != nil {
				t.Fatal(err)
			}
		}
		result, err := program.Eval(variables)
		got, want := strings.Trim(jsonOf(result.Value, err), `"`), ""
		err = conn.QueryRow(t.Context(), fmt.Sprintf("SELECT coalesce(%s::text, 'null') FROM (SELECT %s a, %s b) r", call, a.sql(), b.sql())).Scan(&want)
		if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
			want = refusal.Message
		} else if err != nil {
			t.Fatal(err)
		}
		if !isSameResult(got, want) {
			t.Errorf("%s of %s and %s is %s, and %s in Postgres", call, a.sql(), b.sql(), got, want)
		}
	}
	numbers := numbersForPowers(rand.New(rand.NewPCG(testplan.Seed(t), 0)))
	for _, a := range numbers {
		for _, call := range []string{"ln(a)", "log10(a)", "sqrt(a)"} {
			check(call, a, a)
		}
		for _, b := range numbers {
			check("pow(a, b)", a, b)
		}
	}
}

func isSameResult(got, want string) bool {
	x, errX := strconv.ParseFloat(got, 64)
	y, errY := strconv.ParseFloat(want, 64)
	switch {
	case errors.Is(errY, strconv.ErrRange): // a numeric beyond the range of doubles
		return strings.Contains(got, "overflow")
	case errX != nil || errY != nil || math.IsNaN(y):
		return strings.HasSuffix(got, want)
	case y == math.Trunc(y) && y != 0 && math.Abs(y) < 1e6 || math.IsInf(y, 0):
		return x == y
	}
	_, decimals, _ := strings.Cut(want, ".")
	isNumeric := !strings.Contains(want, "e") && len(decimals) >= 13 // it is rounded to its scale
	return math.Abs(x-y) <= 1e-15*math.Abs(y) || isNumeric && math.Abs(x-y) <= math.Pow10(-len(decimals))
}

func TestPowersOfUnusualArguments(t *testing.T) {
	env := expr.NewEnv(expr.Config{Variables: map[string]*cel.Type{"data": cel.DynType}})
	data, err := expr.JSONValue([]byte(`{"text": "a", "n": 1000, "huge": 1e400, "near": 1.00000000000000000001}`))
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"log10(data.n) + 1": "4", "log10(data.huge)": "400", "pow(2u, 3u)": "8", "pow(data.text, 2)": "no such overload",
		"ln(data.text)": "no such overload", "pow(data.near, 1e300)": "out of range", "pow(1.05, 2) * 100": "110.25",
		"lists.range(30000).map(i, sqrt(i)).size()": "cost limit",
	} {
		program, problems := env.Compile(text)
		if program == nil {
			t.Fatalf("%s: %v", text, problems)
		}
		result, err := program.Eval(expr.Variables{"data": data})
		if got := jsonOf(result.Value, err); got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf("%s is %s, want %s", text, got, want)
		}
	}
}
