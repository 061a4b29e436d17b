package rules

import (
	"strings"
	"testing"
)

const widerRule = ", {rule: wide, rows: all, fields: all}"

func TestLostClaimNeverSelectsALaterRule(t *testing.T) {
	document := []byte(`{"id":1,"text":"a"}`)
	for _, when := range []string{"true", "user.role == 'guest'", "user.teams[0] == 'a'", "user.other || user['teams'][0] == 'a'"} {
		v, s := compileView(t, allFields, `{rule: guest, when: "`+when+`", rows: {text: user.teams}, fields: [id]}`+widerRule)
		if g, ok := s.Grant(v, claims{"role": "guest", "teams": []any{"a"}}); !ok || !g.Matches(document) {
			t.Errorf("when %s: the guest does not read the team's document", when)
		}
		for _, user := range []claims{{}, {"teams": nil}, {"teams": []any{}}, {"teams": ""}, {"teams": 1.5}, {"teams": claims{}}} {
			user["role"] = "guest"
			if g, ok := s.Grant(v, user); ok && (g.Matches(document) || g.Visible("text")) {
				t.Errorf("when %s: %v gets more from rule %s", when, user, g.Rule())
			}
		}
	}
}

func TestConditionsBelowOneListGrantNothing(t *testing.T) {
	document := []byte(`{"id":1,"a":[{"id":1,"text":"x","a":{"id":1,"text":"x"}},{"id":2,"text":"y","a":{"id":2,"text":"y"}}]}`)
	for rows, want := range map[string]bool{"a.id: 1, a.text: user.v": false, "a.a.id: 1, a.a.text: user.v": false, "a.id: 1, a.a.text: user.v": false, "id: 1, a.text: user.v": true} {
		if g := grantOf(t, "{rule: r, rows: {"+rows+"}, fields: all}"+widerRule, claims{"v": "y"}); g.Matches(document) != want {
			t.Errorf("%s: want a match: %t", rows, want)
		}
	}
	first := strings.Replace(allFields, "many: things,", "many: things, order_by: [id], limit: 1,", 1)
	v, s := compileView(t, first, "{rule: r, rows: {a.id: 1, a.text: user.v}, fields: all}")
	if g, _ := s.Grant(v, claims{"v": "x"}); !g.Matches([]byte(`{"a":[{"id":1,"text":"x"}]}`)) {
		t.Error("a list with at most one element does not match")
	}
}

func TestPolicyOmitsARuleThatALostClaimReaches(t *testing.T) {
	v, _ := compileView(t, allFields, `{rule: guest, when: "user.role == 'guest'", rows: {text: user.teams}, fields: [id]}`+widerRule)
	s := NewPolicy(v.Declared(), nil).Set()
	if _, ok := s.Grant(v, map[string]any{"role": "guest", "teams": "a"}); !ok {
		t.Error("a guest has no rule")
	}
	if g, ok := s.Grant(v, map[string]any{"teams": "a"}); ok {
		t.Errorf("a caller without a role gets rule %s", g.Rule())
	}
}
