package expr_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// forms has expressions in CEL and in SQL, by their kind: I an integer, D a decimal, B a condition, S a text, and N any
// number. $1D is the first operand, which is a decimal.
var forms = map[byte][][2]string{
	'I': {
		{"i", "i"}, {"k", "k"}, {"3", "3::bigint"}, {"-7", "-7::bigint"},
		{"$1I + $2I", "$1 + $2"}, {"$1I - $2I", "$1 - $2"}, {"$1I * k", "$1 * k"}, {"$1I / 4", "$1 / 4"}, {"$1I % 5", "$1 % 5"},
		{"int(a * 100)", "trunc(a * 100)::bigint"}, {"size($1S)", "length($1)::bigint"}, {"coalesce($1I, $2I)", "coalesce($1, $2)"},
	},
	'D': {
		{"a", "a"}, {"b", "b"}, {"big", "big"}, {"0.1", "0.1"}, {"-2.5", "-2.5"},
		{"$1D + $2N", "$1 + $2"}, {"$1N - $2D", "$1 - $2"}, {"$1D * $2N", "$1 * $2"}, {"-$1D", "-$1"},
		{"a / 8", "round(a, 20) / 8"}, {"big / 0.16", "round(big, 20) / 0.16"}, {"i / 2.0", "i / 2.0"},
		{"round($1N, 2)", "round($1::numeric, 2)"}, {"round($1D, -1)", "round($1, -1)"}, {"math.round($1N)", "round($1::numeric)"},
		{"math.floor($1D)", "floor($1)"}, {"math.ceil($1D)", "ceil($1)"}, {"math.trunc($1D)", "trunc($1)"},
		{"math.abs($1D)", "abs($1)"}, {"math.sign($1D)", "sign($1)"}, {"double($1I)", "$1::numeric"},
		{"math.least($1D, $2D)", "CASE WHEN $1 + $2 IS NOT NULL THEN least($1, $2) END"},
		{"coalesce($1D, $2N, $3N)", "coalesce($1, $2, $3)"}, {"$1B ? $2D : $3N", "CASE WHEN $1 THEN $2 ELSE $3 END"},
		{"$1B ? $2D : null", "CASE WHEN $1 THEN $2 END"},
	},
	'B': {
		{"t", "t"}, {"true", "true"}, {"false", "false"},
		{"$1N < $2N", "$1 < $2"}, {"$1N <= $2N", "$1 <= $2"}, {"$1N > $2N", "$1 > $2"}, {"$1N >= $2N", "$1 >= $2"},
		{"$1N == $2N", "$1 IS NOT DISTINCT FROM $2"}, {"$1N != $2N", "$1 IS DISTINCT FROM $2"}, {"$1N == null", "$1 IS NULL"},
		{"$1B && $2B", "$1 AND $2"}, {"$1B || $2B", "$1 OR $2"}, {"!$1B", "NOT $1"}, {"$1S.startsWith('a')", "starts_with($1, 'a')"},
		{"list.exists(x, x > $1N)", "$1 < ANY (list)"}, {"list.all(x, x <= $1N)", "$1 >= ALL (list)"},
	},
	'S': {{"s", "s"}, {"'a'", "'a'::text"}, {"$1S + $2S", "$1 || $2"}, {"$1S.upperAscii()", "upper($1)"}, {"coalesce($1S, 'b')", "coalesce($1, 'b')"}},
}

var operand = regexp.MustCompile(`\$\d[A-Z]`)

// generate returns a random expression of a kind, in CEL and in SQL.
func generate(random *rand.Rand, kind byte, depth int) (text, sql string) {
	if kind == 'N' {
		kind = "ID"[random.IntN(2)]
	}
	form := forms[kind][random.IntN(len(forms[kind]))]
	if depth == 0 && operand.MatchString(form[0]) {
		return generate(random, kind, 0)
	}
	sql = form[1]
	text = operand.ReplaceAllStringFunc(form[0], func(name string) string {
		text, inner := generate(random, name[2], depth-1)
		sql = strings.ReplaceAll(sql, name[:2], inner)
		return text
	})
	return "(" + text + ")", "(" + sql + ")"
}

var (
	numeric    = row.Type{Name: "numeric", Class: row.Numeric}
	sqlColumns = []struct {
		name  string
		typ   row.Type
		value func(*rand.Rand) string
	}{
		{"i", row.Type{Name: "bigint", Class: row.Int}, func(r *rand.Rand) string { return fmt.Sprint(r.IntN(2001) - 1000) }},
		{"k", row.Type{Name: "bigint", Class: row.Int}, func(r *rand.Rand) string { return fmt.Sprint(r.IntN(7) - 3) }},
		{"a", numeric, func(r *rand.Rand) string { return fmt.Sprintf("%d.%02d", r.IntN(2001)-1000, r.IntN(100)) }},
		{"b", numeric, func(r *rand.Rand) string { return fmt.Sprintf("%d.%03d", r.IntN(7)-3, r.IntN(200)*5) }},
		{"big", numeric, func(r *rand.Rand) string { return fmt.Sprintf("%d.%d", r.Int64(), r.IntN(1e6)) }},
		{"t", row.Type{Name: "boolean", Class: row.Bool}, func(r *rand.Rand) string { return []string{"t", "f"}[r.IntN(2)] }},
		{"s", row.Type{Name: "text", Class: row.String}, func(r *rand.Rand) string { return []string{"", "ab", "ba"}[r.IntN(3)] }},
		{"list", row.Type{Name: "numeric[]", Class: row.Array, Elem: &numeric, Delim: ','}, func(r *rand.Rand) string {
			return []string{"{}", "{0.1,3}", "{NULL}", "{-2.5,NULL,500.25}"}[r.IntN(4)]
		}},
	}
)

// randomRow returns a row as variables and as a SELECT. A quarter of its values are null.
func randomRow(t *testing.T, random *rand.Rand) (expr.Variables, string) {
	variables := expr.Variables{}
	var selected []string
	for _, c := range sqlColumns {
		value, literal := row.Value{Kind: row.Null}, "NULL"
		if random.IntN(4) > 0 {
			value = row.Value{Kind: row.Text, Text: []byte(c.value(random))}
			literal = "'" + string(value.Text) + "'"
		}
		var err error
		if variables[c.name], err = expr.ColumnValue(&c.typ, value); err != nil {
			t.Fatal(err)
		}
		selected = append(selected, literal+"::"+c.typ.Name+" AS "+c.name)
	}
	return variables, "SELECT " + strings.Join(selected, ", ")
}

// TestArithmeticAndNullsEqualSQL lets Postgres compare the results of random expressions with its own.
func TestArithmeticAndNullsEqualSQL(t *testing.T) {
	const rounds, expressions, rows = 10, 200, 8
	conn := devstack.Postgres(t).Conn(t.Context())
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	columns := map[string]*cel.Type{}
	for _, c := range sqlColumns {
		columns[c.name] = expr.ColumnType(&c.typ)
	}
	env := expr.NewEnv(expr.Config{Variables: columns})
	for range rounds {
		var texts, tests []string
		var programs []*expr.Program
		for i := range expressions {
			text, sql := generate(random, "IDDDBBS"[random.IntN(7)], 1+random.IntN(3))
			program, problems := env.Compile(text)
			if program == nil {
				t.Fatalf("%s: %v", text, problems)
			}
			texts, programs = append(texts, text), append(programs, program)
			tests = append(tests, fmt.Sprintf("nullif(coalesce(to_jsonb(%s), 'null'), ($1::text[])[%d]::jsonb)::text", sql, i+1))
		}
		for range rows {
			variables, from := randomRow(t, random)
			results := make([]string, len(programs))
			for i, program := range programs {
				result, err := program.Eval(variables)
				results[i] = jsonOf(result.Value, err)
			}
			var differences []*string
			if err := conn.QueryRow(t.Context(), "SELECT ARRAY["+strings.Join(tests, ", ")+"] FROM ("+from+") r", results).Scan(&differences); err != nil {
				t.Fatal(err)
			}
			for i, want := range differences {
				if want != nil {
					t.Fatalf("%s is %s, and %s in Postgres\n%s", texts[i], results[i], *want, from)
				}
			}
		}
	}
}

// jsonOf returns a result as JSON. An error is a text.
func jsonOf(v ref.Val, err error) string {
	var text []byte
	if err == nil {
		text, err = expr.AppendJSON(nil, v)
	}
	if err != nil {
		text = row.AppendJSONString(nil, []byte(err.Error()))
	}
	return string(text)
}
