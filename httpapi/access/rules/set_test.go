package rules

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

type claims = map[string]any

var (
	textType   = row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	bigintType = row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}

	things = &row.Schema{ID: 1, OID: 101, Namespace: "public", Name: "things", Key: []int{0}, Columns: []row.Column{
		{Name: "id", Type: bigintType},
		{Name: "text", Type: textType},
		{Name: "texts", Type: row.Type{OID: 1009, Mod: -1, Name: "text[]", Class: row.Array, Elem: &textType}},
		{Name: "flag", Type: row.Type{OID: 16, Mod: -1, Name: "boolean", Class: row.Bool}},
		{Name: "uuid", Type: row.Type{OID: 2950, Mod: -1, Name: "uuid", Class: row.UUID}},
		{Name: "code", Type: row.Type{OID: 1042, Mod: 8, Name: "character", Class: row.String}},
		{Name: "json", Type: row.Type{OID: 3802, Mod: -1, Name: "jsonb", Class: row.JSON}},
	}}
)

const allFields = `{id: , text: , texts: , flag: , uuid: , code: , json: ,
  a: {many: things, on: {id: id}, fields: {id: , text: , a: {one: things, on: {id: id}, fields: [id, text]}}}}`

// compileView compiles a view of things. rules may be "".
func compileView(t testing.TB, fields, rules string) (*views.View, *Set) {
	t.Helper()
	text := "view: v\nfrom: things\ncache: {}\nfields: " + fields
	if rules != "" {
		text += "\naccess: [" + rules + "]"
	}
	defs, err := views.Parse("v.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := views.Compile(defs, []*row.Schema{things})
	if err != nil {
		t.Fatal(err)
	}
	return compiled[0], New(defs[0].Rules())
}

func grantOf(t testing.TB, rule string, user claims) *Grant {
	t.Helper()
	v, s := compileView(t, allFields, rule)
	return s.Explain(v, user, func(_ string, reason error) { t.Fatalf("%s: %v", rule, reason) })
}

// explained returns the reasons for skipping rules, and then the rule that applies with its values, or why it has none.
func explained(s *Set, v *views.View, user claims) string {
	var steps []string
	if g := s.Explain(v, user, func(_ string, reason error) { steps = append(steps, reason.Error()) }); g != nil {
		text := g.Rule()
		for _, c := range g.Conditions() {
			text += fmt.Sprintf(" %q", c.Values)
		}
		if g.Empty() != nil {
			text = g.Empty().Error()
		}
		steps = append(steps, text)
	}
	return strings.Join(steps, "; ")
}

func TestFirstRuleApplies(t *testing.T) {
	v, s := compileView(t, allFields, `
  {rule: manager, when: "'manager' in user.roles", rows: {text: user.tenant}, fields: all},
  {rule: member, rows: {text: user.tenant, texts: user.id}, fields: [id]}`)
	for want, user := range map[string]claims{
		`manager ["t"]`:                     {"roles": []any{"manager"}, "tenant": "t", "id": "u"},
		`when is false; member ["t"] ["u"]`: {"roles": []any{"clerk"}, "tenant": "t", "id": "u"},
		`user.roles is absent, so it limits the later rules; member ["t"] ["u"]`:                     {"tenant": "t", "id": "u"},
		`user.roles is missing or has another type, so it limits the later rules; user.id is absent`: {"roles": nil, "tenant": "t"},
		`user.tenant is absent`: {"roles": []any{"manager"}, "id": "u"},
		`'manager' in user.roles has failed: no such overload, so it limits the later rules; user.tenant is absent`: {"roles": "manager"},
	} {
		got := explained(s, v, user)
		if got != want {
			t.Errorf("%v: %s, want %s", user, got, want)
		}
		if g, ok := s.Grant(v, user); !ok || g == nil {
			t.Errorf("%v: Grant returns %v, %t", user, g, ok)
		}
	}
}

func TestNothingIsGrantedByDefault(t *testing.T) {
	v, none := compileView(t, allFields, "")
	costly := "user.list.all(a, user.list.all(b, user.list.all(c, true)))"
	for name, s := range map[string]*Set{
		"no rules":            none,
		"the zero rule":       New([]views.Rule{{}}),
		"an invalid when":     New([]views.Rule{{When: "(", AllRows: true}}),
		"a when with no bool": New([]views.Rule{{When: "user.list", AllRows: true}}),
		"a costly when":       New([]views.Rule{{When: costly, AllRows: true}}),
		"invalid rows":        New([]views.Rule{{Rows: []views.RuleRow{{Field: "id", Expression: "("}}}}),
	} {
		if g, ok := s.Grant(v, claims{"list": make([]any, 100)}); ok && g.Empty() == nil {
			t.Errorf("%s: a rule applies", name)
		}
	}
}

func TestValues(t *testing.T) {
	const uuid = "3f2b8a4e-0c1d-4e5f-8a9b-0c1d2e3f4a5b"
	long := strings.Repeat("é", valueBytesMax/2)
	type value struct {
		claim any
		want  string // the values, or the reason after "user.v "
	}
	for field, values := range map[string][]value{
		"text": {
			{" Acme,*", `[" Acme,*"]`}, {int64(42), `["42"]`}, {uint64(math.MaxUint64), `["18446744073709551615"]`},
			{long, `["` + long + `"]`}, {long + "x", "has more than 400 bytes"},
			{nil, "is null"}, {"", "is empty"}, {[]any{}, "is empty"}, {true, "is not a text"}, {1.5, "is not a text"}, {claims{"a": "b"}, "is not a text"},
			{"a\x00", "has a NUL character or is not UTF-8"}, {"a\xff", "has a NUL character or is not UTF-8"},
			{[]any{"b", nil, "", "a", "b", []any{"c"}}, `["a" "b"]`}, {[]any{nil}, "has no value: its last element is null"},
			{slices.Repeat([]any{"a"}, valuesMax), `["a"]`}, {slices.Repeat([]any{"a"}, valuesMax+1), "has more than 1024 values"},
		},
		"id": {
			{int64(9007199254740993), `["9007199254740993"]`}, {"-9007199254740993", `["-9007199254740993"]`}, {42.0, `["42"]`},
			{float64(1 << 53), "is not an integer"}, {1.5, "is not an integer"}, {math.NaN(), "is not an integer"}, {math.Inf(1), "is not an integer"},
			{"1e3", "is not an integer"}, {"042", "is not an integer"}, {"+42", "is not an integer"}, {" 42", "is not an integer"},
			{uint64(math.MaxUint64), "is not an integer"}, {true, "is not an integer"},
		},
		"flag": {{false, `["false"]`}, {"true", `["true"]`}, {int64(1), "is not a boolean"}},
		"uuid": {{strings.ToUpper(uuid), `["` + uuid + `"]`}, {uuid + "\n", "is not a UUID"}, {"u1", "is not a UUID"}},
		"code": {{"é", `["é   "]`}, {"ab      ", `["ab  "]`}, {" ", "is empty"}},
	} {
		v, s := compileView(t, allFields, "{rule: r, rows: {"+field+": user.v}, fields: all}")
		for _, c := range values {
			if _, got, _ := strings.Cut(explained(s, v, claims{"v": c.claim}), " "); got != c.want {
				t.Errorf("%s: %.50v: %s, want %s", field, c.claim, got, c.want)
			}
		}
	}
}

func TestFieldThatTheServedDefinitionLacks(t *testing.T) {
	_, s := compileView(t, allFields, "{rule: own, rows: {id: user.id, text: user.id}, fields: all}, {rule: rest, rows: all, fields: [id]}")
	for fields, missing := range map[string]string{"[id, text]": "", "[id]": "text", "{id: , text: {column: json}}": "text"} {
		served, _ := compileView(t, fields, "")
		g, _ := s.Grant(served, claims{"id": int64(1)})
		if matches := g.Matches([]byte(`{"id":1,"text":"1"}`)); g.Rule() != "own" || g.Missing() != missing || matches != (missing == "") {
			t.Errorf("%s: rule %s, missing %q, matches %t", fields, g.Rule(), g.Missing(), matches)
		}
	}
}
