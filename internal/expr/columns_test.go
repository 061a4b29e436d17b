package expr_test

import (
	"fmt"
	"strings"
	"testing"

	"cel.dev/cel-go/cel"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
)

const typeDefinitions = `CREATE EXTENSION citext; CREATE DOMAIN email AS citext; CREATE TYPE level AS ENUM ('low', 'normal', 'high');
	CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false)`

// sample is a type with some values. Each is a literal that Postgres may write in another way.
type sample struct {
	sql    string
	typ    row.Type
	values []string
}

var (
	english = row.Collation{Locale: "en-US", ICU: true}
	names   = []string{"apple", "Apple", "apple ", "Émile", "Zebra"}
	floats  = []string{"0.1", "0.5", "-0", "16777217", "NaN", "Infinity", "-Infinity"}

	samples = map[string]sample{
		"char":    {`char(8) COLLATE "C"`, row.Type{Name: "character", Class: row.String, Mod: 12}, names},
		"citext":  {`citext COLLATE "C"`, row.Type{Name: "citext", Class: row.String}, names},
		"email":   {`email COLLATE "en-US-x-icu"`, row.Type{Name: "email", Base: "citext", Class: row.String, Collation: english}, names},
		"text":    {`text COLLATE "C"`, row.Type{Name: "text", Class: row.String}, names},
		"varchar": {`varchar COLLATE "C"`, row.Type{Name: "character varying", Class: row.String}, names},
		"english": {`text COLLATE "en-US-x-icu"`, row.Type{Name: "text", Class: row.String, Collation: english}, names},
		"ci":      {"text COLLATE ci", row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "und-u-ks-level2", ICU: true, Nondeterministic: true}}, names},
		"level":   {"level", row.Type{Name: "level", Class: row.Enum, Labels: "low\x00normal\x00high\x00"}, []string{"low", "normal", "high"}},
		"mood":    {"", row.Type{Name: "mood", Class: row.Enum, Labels: "low\x00"}, nil},
		"span":    {"interval", row.Type{Name: "interval", Class: row.Interval}, []string{"7 days", "10 days", "168 hours", "1 month", "-1 hour"}},
		"clock":   {"time", row.Type{Name: "time without time zone", Class: row.Time}, []string{"17:00", "9:30", "17:00:00.5"}},
		"uuid":    {"uuid", row.Type{Name: "uuid", Class: row.UUID}, []string{"A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "b0eebc999c0b4ef8bb6d6bb9bd380a11"}},
		"cidr":    {"cidr", row.Type{Name: "cidr", Class: row.Network}, []string{"10.0.0.9/32", "10.0.0.10", "9.0.0.0/8", "::1"}},
		"inet":    {"inet", row.Type{Name: "inet", Class: row.Network}, []string{"10.0.0.9/32", "10.0.0.10", "9.0.0.0/8", "::1"}},
		"periods": {"", row.Type{Name: "numrange", Class: row.Range}, nil},
		"real":    {"real", row.Type{Name: "real", Class: row.Float}, floats},
		"float":   {"float8", row.Type{Name: "double precision", Class: row.Float}, floats},
		"numeric": {"numeric", row.Type{Name: "numeric", Class: row.Numeric}, floats},
		"json":    {"jsonb", row.Type{Name: "jsonb", Class: row.JSON}, []string{`{}`, `{"a": true}`, `{"a": false, "b": {"c": 1}}`, `{"b": {}, "l": [1]}`}},
	}
)

// compileOver compiles an expression whose variables are columns.
func compileOver(t *testing.T, text string, columns map[string]row.Type) *expr.Program {
	t.Helper()
	cfg := expr.Config{Variables: map[string]*cel.Type{}, Columns: &expr.Columns{Origin: func(_, name string) expr.Origin {
		typ := columns[name]
		return expr.OriginOf(&typ)
	}}}
	for name, typ := range columns {
		cfg.Variables[name] = expr.ColumnType(&typ)
	}
	program, problems := expr.NewEnv(cfg).Compile(text)
	if program == nil {
		t.Fatalf("%s: %v", text, problems)
	}
	return program
}

// comparisons has expressions over a and b, in CEL and in SQL.
var comparisons = [][2]string{
	{"a == b", "a = b"}, {"a != b", "a <> b"}, {"a < b", "a < b"}, {"a <= b", "a <= b"}, {"a > b", "a > b"}, {"a >= b", "a >= b"},
	{"a in [b]", "a = b"}, {"[b].exists(x, a < x)", "a < b"}, {"coalesce(a, null) == (true ? b : null)", "a = b"},
	{"[{'k': a}].filter(x, x.k >= b).size() == 1", "a >= b"}, {"optional.of(a).orValue(a) > [b][0]", "a > b"},
}

// oneType has expressions for two values of the same type.
var oneType = [][2]string{
	{"[a, b].distinct().size()", "CASE WHEN a = b THEN 1 ELSE 2 END"}, {"[a, b].sort()[0] == a", "a <= b"},
	{"[0, 1].sortBy(i, [a, b][i])[0]", "CASE WHEN a <= b THEN 0 ELSE 1 END"}, {"[a] == [b]", "a = b"},
}

var specialForms = map[string][][2]string{
	"char":    {{"size(a)", "length(a)"}, {"a + '.' + b", "a || '.' || b"}, {"string(a)", "a::text"}, {"a.matches('e$')", "a ~ 'e$'"}},
	"citext":  {{"string(a) == string(b)", "a::text = b::text"}},
	"english": {{"lower(a) + '.' < b", "lower(a) || '.' < b"}, {"upper(a)", "upper(a)"}},
	"ci":      {{"a + '.' == b + '.'", "a || '.' = b || '.'"}},
	"real": {
		{"a == 0.1", "a = 0.1"}, {"a > 0.1", "a > 0.1"}, {"a in [0.1, 0.5]", "a IN (0.1, 0.5)"}, {"a * 3 > 0.3", "a * 3 > 0.3"},
		{"a + b > 0.6", "a + b > 0.6"}, {"a >= 0.5", "a >= 0.5"},
	},
	"numeric": {{"a + 1 > 100", "a + 1 > 100"}, {"math.greatest(a, b) == a", "greatest(a, b) = a"}},
	"json": {
		{"a.a == null", "a -> 'a' IS NULL"}, {"a.a != true", "a -> 'a' IS DISTINCT FROM 'true'"}, {"a.b.c == 1 ? 1 : 2", "CASE WHEN a #> '{b,c}' = '1' THEN 1 ELSE 2 END"},
		{"has(a.b.c)", "a #> '{b,c}' IS NOT NULL"}, {"[a['l'][0], b.l[1]]", "jsonb_build_array(a #> '{l,0}', b #> '{l,1}')"},
	},
}

// TestComparisonsEqualSQL evaluates expressions for each pair of values.
func TestComparisonsEqualSQL(t *testing.T) {
	conn := devstack.Postgres(t).Conn(t.Context())
	if _, err := conn.Exec(t.Context(), typeDefinitions); err != nil {
		t.Fatal(err)
	}
	check := func(a, b sample, forms [][2]string) {
		var selected []string
		for _, form := range forms {
			selected = append(selected, "to_jsonb("+form[1]+")::text")
		}
		rows, err := conn.Query(t.Context(), fmt.Sprintf(`SELECT format('%%s', a), format('%%s', b), ARRAY[%s]
			FROM (SELECT v::%s FROM unnest($1::text[]) v) a(a), (SELECT v::%s FROM unnest($2::text[]) v) b(b)`, strings.Join(selected, ", "), a.sql, b.sql), a.values, b.values)
		if err != nil {
			t.Fatal(err)
		}
		defer rows.Close()
		var programs []*expr.Program
		for _, form := range forms {
			columns := map[string]row.Type{"a": a.typ, "b": b.typ}
			programs = append(programs, compileOver(t, form[0], columns))
		}
		for rows.Next() {
			var x, y []byte
			var want []string
			if err := rows.Scan(&x, &y, &want); err != nil {
				t.Fatal(err)
			}
			variables := expr.Variables{}
			variables["a"], _ = expr.ColumnValue(&a.typ, row.Value{Kind: row.Text, Text: x})
			variables["b"], _ = expr.ColumnValue(&b.typ, row.Value{Kind: row.Text, Text: y})
			for i, p := range programs {
				result, err := p.Eval(variables)
				if got := jsonOf(result.Value, err); got != strings.ReplaceAll(want[i], ", ", ",") || p.Findings().Impossible != nil {
					t.Errorf("%s of %s %q and %s %q is %s, and %s in Postgres %v", forms[i][0], a.sql, x, b.sql, y, got, want[i], p.Findings().Impossible)
				}
			}
		}
		if err := rows.Err(); err != nil {
			t.Fatal(a.sql, b.sql, err)
		}
	}
	for name, s := range samples {
		forms := specialForms[name]
		if s.sql == "" {
			continue
		}
		if s.typ.Class != row.JSON {
			forms = append(append(forms, comparisons...), oneType...)
		}
		for _, literal := range s.values {
			if expr.ColumnType(&s.typ).Kind() == cel.StringKind {
				q := "'" + literal + "'"
				forms = append(forms, [2]string{"a == " + q, "a = " + q}, [2]string{q + " < a", q + " < a"}, [2]string{"a in [" + q + "]", "a IN (" + q + ")"},
					[2]string{"(a == b ? " + q + " : b) >= a", "CASE WHEN a = b THEN " + q + " ELSE b END >= a"})
			}
		}
		check(s, s, forms)
	}
	for _, pair := range [][2]string{{"char", "text"}, {"char", "varchar"}, {"char", "citext"}, {"citext", "text"}, {"citext", "varchar"}, {"real", "float"}, {"real", "numeric"}} {
		check(samples[pair[0]], samples[pair[1]], comparisons)
		check(samples[pair[1]], samples[pair[0]], comparisons)
	}
}

func TestFindings(t *testing.T) {
	columns := map[string]row.Type{}
	for name, s := range samples {
		columns[name] = s.typ
	}
	for text, want := range map[string]string{
		"text == 'a' && english != text && text < 'b' && level == 'low' && real > 4.5 && numeric > 1 && citext != null": "",
		"uuid == 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11' && string(uuid) == text":                                        "",
		"coalesce(level, 'none')":                        "",
		"json.a == 'x' || json.n * 2 > 1":                "",
		"has(json.a) && json.a != 1":                     "",
		"coalesce(json.a, 1) != 1 && json.?b.hasValue()": "",
		"json.a != true":                                 "",
		"!(json.a.b in ['x'])":                           "",
		"level == 'hihg'":                                `impossible: CEL, column 7: "hihg" is not a label of level`,
		"level == mood":                                  "SQL does not compare level with mood",
		"uuid == json.id":                                "SQL does not compare uuid with text",
		"span > 'long'":                                  "impossible",
		"periods == periods":                             "impossible",
		"english < 'b'":                                  "rule: expressions order by text en",
		"size(char)":                                     "",
		"coalesce(text, char)":                           "",
		"real == 0.1":                                    "",
		"level > 'low'":                                  "rule: expressions order by enum",
		"clock == '17:00'":                               "rule: expressions read literals",
	} {
		p, got := compileOver(t, text, columns), ""
		for _, problem := range p.Findings().Impossible {
			got += "impossible: " + problem.String()
		}
		for _, rule := range p.Findings().Rules {
			got += "rule: " + rule
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
