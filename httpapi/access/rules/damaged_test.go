package rules

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

// claimTests are conditions on the claims of intactClaims.
var claimTests = []string{
	"user.role == 'a'", "user.role != 'a'", "user.role in ['a', 'b']", "user.role.startsWith('a')", "user['role'] == 'b'",
	"'a' in user.roles", "user.role in user.roles", "user.roles == ['a']", "user.roles != ['a', 'b']", "user.roles != []", "user.roles[0] != 'a'", "size(user.roles) == 0",
	"user.roles.exists(r, r == 'a')", "user.roles.all(r, r != 'a')", "user.roles.exists_one(r, r == 'a')", "size(user.roles.filter(r, r == 'a')) == 0",
	"user.guest", "user.guest == true", "user.guest != true", "user.org == 1", "user.org != 1", "user.org < 2", "user.org in [1]", "user.org == user.home",
	"has(user.role)", "has(user.app.plan)", "'role' in user", "'plan' in user.app", "user.role == null", "user.role != null",
	"user.app.plan != 'a'", "user.app == {'plan': 'a'}", "coalesce(user.role, 'a') == 'a'", "'a' in coalesce(user.roles, [])", "coalesce(user.guest, false)",
	"user.?role.orValue('a') == 'a'", "user.?app.plan.hasValue()", "user[?'role'].hasValue()", "size([?user.?role]) == 0",
	"string(user.role) != 'a'", "string(user.role) in ['a', 'b']", "string(user.role).startsWith('a')", "int(user.org) != 1", "double(user.org) < 2.0",
	"type(user.role) == string", "type(user.roles) != list", "type(user.org) in [int, double]",
}

// claimRows are the rows of rules. One %s stands for a condition.
var claimRows = []string{
	"all", "{id: user.org}", "{text: user.role}", "{text: user.roles}", "{text: user.app.plan, id: user.home}", "{any: [{id: user.org}, {text: user.roles}]}",
	`{flag: user.guest, any: [{id: user.home}, {text: user.role}]}`, `{text: "coalesce(user.role, 'b')"}`, `{text: "['c'] + coalesce(user.roles, [])"}`,
	`{text: "user.roles.filter(r, r != 'a')"}`, `{text: "(%s) ? 'a' : 'b'"}`, `{flag: "%s"}`,
}

func randomCondition(r *rand.Rand, depth int) string {
	if depth == 0 {
		return pick(r, claimTests)
	}
	form := pick(r, []string{"%s", "%s", "!(%s)", "!(%s)", "(%s) && (%s)", "(%s) || (%s)", "(%s) ? (%s) : (%s)", "(%s) == (%s)"})
	operands := make([]any, strings.Count(form, "%s"))
	for i := range operands {
		operands[i] = randomCondition(r, depth-1)
	}
	return fmt.Sprintf(form, operands...)
}

func randomRules(r *rand.Rand) string {
	var list []string
	for i := range 1 + r.IntN(3) {
		when := `when: "` + randomCondition(r, r.IntN(3)) + `", `
		if r.IntN(6) == 0 {
			when = pick(r, []string{"", "when: 1 == 1, "})
		}
		list = append(list, fmt.Sprintf("{rule: r%d, %srows: %s, fields: %s, history: %t}", i, when,
			strings.Replace(pick(r, claimRows), "%s", randomCondition(r, 1), 1), pick(r, []string{"all", "[id]", "[id, a]", "[text, a.text]"}), r.IntN(2) == 0))
	}
	return strings.Join(list, ",\n")
}

func intactClaims(r *rand.Rand) claims {
	texts := []string{"a", "b", "c"}
	return claims{
		"role": pick(r, texts), "roles": []any{pick(r, texts), pick(r, texts)}[:1+r.IntN(2)], "guest": r.IntN(2) == 0,
		"org": 1 + r.Int64N(2), "home": 1 + r.Int64N(2), "app": claims{"plan": pick(r, texts)},
	}
}

// damaged returns null, or a value of another type, or a list or object with such a part. It adds no value that a
// document has.
func damaged(r *rand.Rand, v any, scalars ...any) any {
	others := append(scalars, nil, []any{nil}, []any{v}, claims{}, claims{"0": v})
	switch v := v.(type) {
	case []any:
		inner := slices.Concat([]any{damaged(r, v[0], true)}, v[1:])
		return pick(r, append(scalars, inner, inner, nil, v[0], claims{}, claims{"0": v[0]}))
	case claims: // the empty list would be a valid operand of in
		return pick(r, append(others, claims{"plan": damaged(r, v["plan"], false)}))
	}
	return pick(r, append(others, []any{}))
}

// otherScalars has values of other types than each claim. Two claims that a test compares get no common type.
var otherScalars = map[string][]any{
	"role": {int64(0), 0.5}, "roles": {"", true, int64(0)}, "guest": {"", "x", int64(0)}, "org": {"", "x", false}, "app": {"", int64(0)},
}

// readBy returns each field of each document that the claims can read, now and in the past.
func readBy(v *views.View, s *Set, user claims) map[string]bool {
	seen := map[string]bool{}
	g, ok := s.Grant(v, user)
	for i := 0; ok && i < 12; i++ {
		document := fmt.Appendf(nil, `{"id":%d,"text":"%c","flag":%t}`, 1+i%2, 'a'+i%3, i < 6)
		if !g.Matches(document) {
			continue
		}
		seen[string(document)] = true
		for _, path := range []string{"id", "text", "flag", "a.id", "a.text"} {
			if g.Visible(path) {
				seen[fmt.Sprintf("%s of %s", path, document)] = true
			}
			if g.Visible(path) && g.History() {
				seen[fmt.Sprintf("earlier %s of %s", path, document)] = true
			}
		}
	}
	return seen
}

// TestDamagedClaimsGrantNoMore removes claims, and makes them null, lists or other types, under generated rules.
func TestDamagedClaimsGrantNoMore(t *testing.T) {
	r := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	readers := 0
	for range 150 {
		text := randomRules(r)
		v, _ := compileView(t, allFields, text)
		s := NewPolicy(v.Declared(), nil).Set()
		for range 10 {
			intact := intactClaims(r)
			allowed, names := readBy(v, s, intact), slices.Sorted(maps.Keys(intact))
			for range 10 {
				user := maps.Clone(intact)
				for _, i := range r.Perm(len(names))[:1+r.IntN(3)] {
					if user[names[i]] = damaged(r, intact[names[i]], otherScalars[names[i]]...); r.IntN(4) == 0 {
						delete(user, names[i])
					}
				}
				seen := readBy(v, s, user)
				readers += min(1, len(seen))
				for value := range seen {
					if !allowed[value] {
						t.Fatalf("%#v reads %s, and %#v does not; the rules are\n%s", user, value, intact, text)
					}
				}
			}
		}
	}
	if readers < 1000 {
		t.Errorf("only %d callers have read anything", readers)
	}
}

func TestResultsOfConditions(t *testing.T) {
	user := claims{
		"role": "a", "roles": []any{"a", "b"}, "mixed": []any{int64(1), nil, "a"}, "none": []any{}, "empty": nil, "level": int64(2),
		"grants": claims{"a": claims{}}, "teams": []any{claims{"id": "a", "active": nil}, claims{"id": "b", "active": true}},
	}
	for want, conditions := range map[string][]string{
		"r": {
			"user.role != 'b'", "'a' in user.roles", "!('c' in user.roles)", "!('a' in user.none)", "'a' in user.mixed", "'a' in user.grants",
			"user.role in ['a']", "!(user.role in ['b'])", "user.level != 2.5", "user.level in [2.0]", "has(user.role)", "user.role != null",
			"user.absent || user.level > 1", "user.roles == ['a', 'b']", "user.roles != []", "size(user.none) == 0", "size(user.role) > 0",
			"user.teams.exists(t, t.active)", "coalesce(user.role, 'b') == 'a'", "user.?role.orValue('b') == 'a'", "type(user.roles) == list",
			"string(user.level) != '1'", "string(user.level) in ['2', 'all']", "'l' + string(user.level) == 'l2'", "string(user.role) != '1'",
		},
		"when is false": {"user.role == 'b'", "'c' in user.roles", "user.role == null", "!has(user.role)", "user.absent && user.level > 2"},
		"user.empty is missing or has another type": {
			"user.empty != 'a'", "!(user.empty in ['a'])", "has(user.empty)", "user.empty == null", "user.empty ? false : true",
			"type(user.empty) != string",
		},
		"user.roles is missing or has another type":  {"user.roles != 'a'", "'a' != user.roles", "!(user.roles in ['a'])"},
		"user.level is missing or has another type":  {"string(user.level) != 'guest'", "!(string(user.level) in ['guest'])"},
		"user.mixed is missing or has another type":  {"!('b' in user.mixed)", "user.mixed != ['a', 'b']"},
		"user.absent is missing or has another type": {"!has(user.absent)"},
		"user.absent is absent":                      {"user.absent != 'a'", "coalesce(user.absent, true)"},
	} {
		for _, when := range conditions {
			v, s := compileView(t, allFields, `{rule: r, when: "`+when+`", rows: all, fields: all}`)
			if got, _, _ := strings.Cut(explained(s, v, user), ", so"); got != want {
				t.Errorf("%s: %s, want %s", when, got, want)
			}
		}
	}
	for _, rows := range []string{"user.teams.filter(t, t.active).map(t, t.id)", "['b'] + coalesce(user.absent, [])", "user.grants.map(name, 'b')", "['b', user.empty]"} {
		v, s := compileView(t, allFields, `{rule: r, rows: {text: "`+rows+`"}, fields: all}`)
		if got := explained(s, v, user); got != `r ["b"]` {
			t.Errorf("%s: %s", rows, got)
		}
	}
}

// A rule whose when has no result limits the later ones. So a caller who lacks a role keeps what both rules grant.
func TestUndecidedRuleLimitsLaterRules(t *testing.T) {
	v, s := compileView(t, allFields, `
  {rule: admin, when: user.admin, rows: {flag: true, any: [{id: user.org}, {id: 3}]}, fields: [id, a]},
  {rule: member, when: "user.role == 'member'", rows: {any: [{text: user.id}, {text: "'all'"}]}, fields: [id, text, a.text], history: true}`)
	g, _ := s.Grant(v, claims{"role": "member", "org": int64(1), "id": "u"})
	for document, want := range map[string]bool{
		`{"id":1,"text":"u","flag":true}`: true, `{"id":3,"text":"all","flag":true}`: true,
		`{"id":2,"text":"u","flag":true}`: false, `{"id":1,"text":"v","flag":true}`: false, `{"id":1,"text":"u","flag":false}`: false,
	} {
		if g.Matches([]byte(document)) != want {
			t.Errorf("%s: want a match: %t", document, want)
		}
	}
	if got := g.Project([]byte(`{"id":1,"text":"u","a":[{"id":1,"text":"x"}]}`)); g.Rule() != "member" || g.History() || string(got) != `{"id":1,"a":[{"text":"x"}]}` {
		t.Errorf("rule %s shows %s, history: %t", g.Rule(), got, g.History())
	}
}
