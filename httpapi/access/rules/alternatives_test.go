package rules

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views"
)

const eitherRule = "{rule: r, rows: {flag: user.flag, any: [{id: user.id}, {text: user.teams}]}, fields: all}"

// Each of five claims is absent, different from the document's value, or equal to it.
func TestAlternativesAgainstTruthTable(t *testing.T) {
	v, s := compileView(t, allFields, "{rule: r, rows: {id: user.c0, any: [{text: user.c1}, {texts: user.c2, any: [{a.id: user.c3}, {a.text: user.c4}]}]}, fields: all}"+widerRule)
	document := []byte(`{"id":2,"text":"2","texts":["2"],"a":[{"id":2,"text":"2"}]}`)
	filtersByHash := map[string]string{}
	for n := range 3 * 3 * 3 * 3 * 3 {
		user := claims{}
		var present, equal [5]bool
		for i := range 5 {
			if present[i], equal[i] = n%3 > 0, n%3 == 2; present[i] {
				user[fmt.Sprint("c", i)] = n % 3
			}
			n /= 3
		}
		holds := func(c [5]bool) bool { return c[0] && (c[1] || c[2] && (c[3] || c[4])) }
		g, _ := s.Grant(v, user)
		if g.Matches(document) != holds(equal) || (g.Empty() == nil) != holds(present) {
			t.Errorf("%v: matches: %t; empty: %v", user, g.Matches(document), g.Empty())
		}
		filters := fmt.Sprint(g.Filters())
		if other, ok := filtersByHash[g.Hash()]; ok && other != filters {
			t.Errorf("%s has the hash of %s", filters, other)
		}
		filtersByHash[g.Hash()] = filters
	}
}

func TestFieldNamedAny(t *testing.T) {
	v, s := compileView(t, "{any: {column: text}}", "{rule: r, rows: {any: user.teams}, fields: all}")
	g, _ := s.Grant(v, claims{"teams": []any{"a", "b"}})
	if !g.Matches([]byte(`{"any":"b"}`)) || g.Matches([]byte(`{"any":"c"}`)) || g.Hash() != "c664eb2beea24d79" {
		t.Errorf("%v has the hash %s", g.Filters(), g.Hash())
	}
}

func TestLostClaimOfAnAlternativeGrantsNoMore(t *testing.T) {
	v, s := compileView(t, allFields, strings.Replace(eitherRule, "rows:", `when: "user.teams[0] == 'a'", rows:`, 1)+widerRule)
	if g, ok := s.Grant(v, claims{"flag": true, "id": 1}); ok && g.Matches([]byte(`{"id":2,"flag":true}`)) {
		t.Errorf("rule %s grants the document of another user", g.Rule())
	}
}

func TestAlternativesBelowOneList(t *testing.T) {
	document := []byte(`{"id":1,"a":[{"id":1,"text":"x"},{"id":2,"text":"y"}]}`)
	for rows, want := range map[string]bool{
		"a.id: 1, any: [{id: 2}, {a.text: user.v}]": false,
		"any: [{id: 2}, {a.id: 1, a.text: user.v}]": false,
		"any: [{a.id: 1, any: [{a.text: user.v}]}]": false,
		"any: [{a.id: 3}, {a.text: user.v}]":        true,
	} {
		if g := grantOf(t, "{rule: r, rows: {"+rows+"}, fields: all}", claims{"v": "y"}); g.Matches(document) != want {
			t.Errorf("%s: want a match: %t", rows, want)
		}
	}
}

func TestAlternativesOnAnEarlierDefinition(t *testing.T) {
	const fields, narrowed = "[id, flag, text]", "[id, flag, text]\nwhere: row.flag"
	const ownRule = "{rule: r, rows: {flag: user.flag, id: user.id}, fields: all}"
	user := claims{"flag": true, "id": 1, "teams": "a"}
	for _, c := range []struct{ ruleBefore, fields, rule, want string }{
		{eitherRule, "[id, flag, text: {column: code}]", eitherRule, "compares the field text"},
		{ownRule, narrowed, eitherRule, "now excludes"},
		{eitherRule, narrowed, strings.Replace(eitherRule, "user.id", "2", 1), "now excludes"},
		{eitherRule, narrowed, "{rule: r, rows: {flag: user.flag}, fields: all}", "now excludes"},
		{eitherRule, narrowed, eitherRule, ""},
		{eitherRule, narrowed, ownRule, ""},
	} {
		served, before := compileView(t, fields, c.ruleBefore)
		next, _ := compileView(t, c.fields, c.rule)
		p := NewPolicy(next.Declared(), nil)
		g, _ := p.Set().Grant(served, user)
		was, _ := before.Grant(served, user)
		got := p.Misfit(g, served.Declared(), func() *Grant { return was })
		if rollback := p.Affected(served.Declared()); (got == "") != (c.want == "") || !strings.Contains(got, c.want) || !strings.Contains(rollback, c.want) {
			t.Errorf("%+v: misfit %q, and for a rollback %q", c, got, rollback)
		}
	}
	lacking, _ := compileView(t, "[id, flag]", "")
	_, s := compileView(t, fields, eitherRule)
	if g, _ := s.Grant(lacking, user); g.Missing() != "text" {
		t.Errorf("the missing field is %q", g.Missing())
	}
}

// The earlier documents would show the caller neither the old field nor the new one.
func TestRenamedFieldWaitsForItsDocuments(t *testing.T) {
	rule := func(fields string) string { return "{rule: r, rows: all, fields: " + fields + "}" }
	served, before := compileView(t, "[id, flag, text]", rule("[id, text]"))
	for _, c := range []struct {
		fields, shown string
		refused       bool
	}{
		{"[id, flag, title: {column: text}]", "[id, title]", true},
		{"[id, flag, text, code]", "[id, text, code]", false},
		{"[id, text, code]", "[id, text, code]", false},
	} {
		next, _ := compileView(t, c.fields, rule(c.shown))
		p := NewPolicy(next.Declared(), nil)
		g, _ := p.Set().Grant(served, claims{})
		was, _ := before.Grant(served, claims{})
		if got := p.Misfit(g, served.Declared(), func() *Grant { return was }); (got != "") != c.refused {
			t.Errorf("%+v: misfit %q", c, got)
		}
	}
}

func TestStoredFormats(t *testing.T) {
	for rows, stored := range map[string]string{
		"id: user.id": `{"definition":"d","rules":[{"Name":"r","When":"","AllRows":false,"Rows":[{"Field":"id","Expression":"user.id"}],` +
			`"AllFields":true,"Fields":null,"History":false}]}`,
		"flag: true, any: [{id: user.id}]": `{"definition":"d","rules":null,"rules_2":[{"Name":"r","When":"","AllRows":false,"Rows":null,` +
			`"AllFields":true,"Fields":null,"History":false,` +
			`"Choice":{"Rows":[{"Field":"flag","Expression":"true"}],"Any":[[{"Field":"id","Expression":"user.id"}]]}}]}`,
	} {
		_, s := compileView(t, allFields, "{rule: r, rows: {"+rows+"}, fields: all}")
		want, got := Version{Definition: "d", Rules: s.Declared()}, Version{}
		if err := json.Unmarshal([]byte(stored), &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is read as %+v: %v", stored, got, err)
		}
		if text, err := json.Marshal(want); err != nil || string(text) != stored {
			t.Errorf("%s is stored as %s: %v", rows, text, err)
		}
	}
}

func TestRuleWithoutItsAlternativesGrantsNothing(t *testing.T) {
	v, s := compileView(t, allFields, eitherRule)
	r := s.Declared()[0]
	for _, choice := range []*views.RuleChoice{nil, {Rows: r.Choice.Rows}, {Any: [][]views.RuleRow{nil}}} {
		r.Choice = choice
		if _, ok := New([]views.Rule{r}).Grant(v, claims{"flag": true}); ok {
			t.Errorf("the rule applies with %+v", choice)
		}
	}
}

func TestRulesOfOldDefinitionsAreForgotten(t *testing.T) {
	const rule = "{rule: r, rows: all, fields: all}"
	first, _ := compileView(t, "[id]", rule)
	p := NewPolicy(first.Declared(), nil)
	for n := 2; n <= 17; n++ {
		next, _ := compileView(t, fmt.Sprintf("[id, f%d: {column: id}]", n), rule)
		p = NewPolicy(next.Declared(), p.Versions())
		if known := p.Earlier(first.Declared()) != nil; known != (n <= 16) {
			t.Errorf("the first of %d definitions is known: %t", n, known)
		}
	}
}
