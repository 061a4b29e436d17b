package views

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const ruledView = `view: v
from: orders
fields:
  id:
  status: {as: keyword}
  tags:
  readers: {cel: "row.status == 'open' ? ['*'] : [row.status]", as: keyword}
  items: {many: order_items, on: {order_id: id}, fields: [product_id]}
search: {}
`

const twoRules = `access:
  - rule: staff
    when: >
      'staff' in
      user.roles
    rows: all
    fields: all
  - rule: member
    rows: {readers: "['*', user.id]", tags: user.tags, items.product_id: 7}
    fields: [id, items.product_id]
`

func parseOne(t *testing.T, text string) *Definition {
	t.Helper()
	defs, err := Parse("views/test.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return defs[0]
}

func TestRules(t *testing.T) {
	def := parseOne(t, ruledView+twoRules)
	want := []Rule{
		{Name: "staff", When: "'staff' in user.roles\n", AllRows: true, AllFields: true},
		{Name: "member", Rows: []RuleRow{{"readers", "['*', user.id]"}, {"tags", "user.tags"}, {"items.product_id", "7"}}, Fields: []string{"id", "items.product_id"}},
	}
	if got := def.Rules(); !reflect.DeepEqual(got, want) {
		t.Errorf("rules: %+v", got)
	}
	if got := parseOne(t, def.Text()).Rules(); !reflect.DeepEqual(got, want) {
		t.Errorf("rules of Text: %+v", got)
	}
	outline := []Line{
		{Path: "access", Text: "staff, member"},
		{Path: "access.staff.when", Text: "'staff' in user.roles"},
		{Path: "access.staff.rows", Text: "all"},
		{Path: "access.staff.fields", Text: "all"},
		{Path: "access.member.rows.readers", Text: "['*', user.id]"},
		{Path: "access.member.rows.tags", Text: "user.tags"},
		{Path: "access.member.rows.items.product_id", Text: "7"},
		{Path: "access.member.fields", Text: "[id, items.product_id]"},
	}
	if got := RulesOutline(want); !slices.Equal(got, outline) {
		t.Errorf("outline: %+v", got)
	}
}

func TestRulesAreNotPartOfTheView(t *testing.T) {
	const byID = "access: [{rule: own, rows: {id: user.id}, fields: [id]}]\n"
	for _, c := range [][2]string{
		{strings.Replace(ruledView, "search:", "cache:", 1), twoRules},
		{"view: v\nunion: {a: {from: orders, fields: [id]}, b: {from: customers, fields: [id]}}\ncache: {}\n", byID},
		{"view: v\nschemas: {like: \"pub*\"}\nfrom: orders\nfields: [id]\ncache: {}\n", byID},
		{"view: v\nfrom: orders\ngroup_by: {id: customer_id}\nfields: {id: , n: {count: rows}}\ncache: {}\n", byID},
	} {
		with, without := compileView(t, c[1]+c[0]), compileView(t, c[0])
		if with.Hash() != without.Hash() || with.Stored() != without.Stored() || !slices.Equal(with.Outline(), without.Outline()) {
			t.Errorf("rules change the view:\n%s", with.Stored())
		}
		_, err := Compile([]*Definition{parseOne(t, c[0]+"access: [{rule: own, rows: {nobody: user.id}, fields: all}]")}, catalog)
		if err == nil || strings.Count(err.Error(), `no field "nobody"`) != 1 {
			t.Errorf("%s: %v", c[0], err)
		}
	}
}

func TestOnlyTheSectionIsLeftOutOfSource(t *testing.T) {
	for _, text := range []string{
		"{view: access, from: orders, cache: , fields: {access: {column: status}}}",
		"{view: v, cache: , union: {access: {from: orders, fields: [id]}, b: {from: customers, fields: [id]}}}",
	} {
		if def := parseOne(t, text); def.Source() != def.Text() || def.Rules() != nil {
			t.Errorf("%s is stored as:\n%s", text, def.Source())
		}
	}
	const first = "- &base {view: a, from: orders, fields: [id], cache: , access: &rules [{rule: r, rows: all, fields: all}]}\n"
	defs, err := Parse("v.yaml", []byte(first+"- {view: b, from: orders, fields: [id], cache: , access: *rules}"))
	if err != nil || len(defs[1].Rules()) != 1 || strings.Contains(defs[1].Source(), "rule") {
		t.Errorf("with aliases: %v\n%s", err, defs[1].Source())
	}
	if _, err := Parse("v.yaml", []byte(first+"- {<<: *base, view: b}")); err == nil || !strings.Contains(err.Error(), "<<") {
		t.Errorf("a merge key is accepted, so Source must follow it: %v", err)
	}
}

// A rule that has lost its when or a condition would grant more than was written.
func TestMistakeLeavesNoRules(t *testing.T) {
	var conditions []string
	for i := range ruleRowsMax + 1 {
		conditions = append(conditions, fmt.Sprintf("f%d: user.id", i))
	}
	for rule, want := range map[string]string{
		`{rule: a, wen: user.admin, rows: all, fields: all}`:                          `did you mean "when"`,
		`{rule: a, when: ! has(user.org), rows: all, fields: all}`:                    "put the whole value in quotes",
		`{rule: a, rows: {id: user.id, any: []}, fields: all}`:                        "any must be a list",
		`{rule: a, rows: {any: {id: user.id}}, fields: all}`:                          "any must be a list",
		`{rule: a, rows: {any: [{id: user.id}, {}]}, fields: all}`:                    "an alternative must be",
		`{rule: a, rows: {any: [all]}, fields: all}`:                                  "an alternative must be",
		`{rule: a, rows: {or: [{id: user.id}]}, fields: all}`:                         "go under any",
		`{rule: a, rows: {any: [{id: 1, status: paid}]}, fields: all}`:                "undeclared reference",
		`{rule: a, rows: {any: [any: [any: [any: [id: 1]]]]}, fields: all}`:           "more than 3 levels",
		`{rule: a, rows: {id: 1, any: [` + strings.Join(conditions[1:], ", ") + `]}}`: "has 17 conditions",
		`{rule: a, when: "user.", rows: all, fields: all}`:                            "Syntax error",
		`{rule: a, rows: {id: user.id, status: paid}, fields: all}`:                   "undeclared reference",
		`{rule: a, rows: {` + strings.Join(conditions, ", ") + `}, fields: all}`:      "up to 16",
		strings.Repeat("{rule: a, rows: all, fields: all}, ", rulesMax+1):             "up to 64",
	} {
		defs, err := Parse("v.yaml", []byte(ruledView+"access: ["+rule+"]"))
		if err == nil || !strings.Contains(err.Error(), want) || defs[0].Rules() != nil {
			t.Errorf("%s: rules %v, error %v", rule, defs[0].Rules(), err)
		}
	}
}

func TestOrderOfRules(t *testing.T) {
	const own, all = "rows: {id: user.id}, fields: all", "rows: all, fields: all"
	const either = "rows: {any: [{id: user.id}, {tags: user.tags}]}, fields: all"
	const lacking = `:11: a caller who lacks the claims that rule "a" tests gets rule "b"`
	for _, c := range [][3]string{
		{all, "when: user.admin, " + all, `:12: rule "b" never applies, because rule "a" applies to every end user; move`},
		{own, "rows: {tags: user.id}, fields: all", `:12: rule "b" never applies, because rule "a" applies to every end user; give that one a when`},
		{"when: user.a, " + own, "when: user.a, " + all, `:12: rule "b" never applies, because rule "a" has the same when`},
		{"when: has(user.id), " + own, "when: user.a, " + all, `:11: rule "a" reads user.id in both when and rows`},
		{"when: user.guest, " + own, all, lacking},
		{"when: user.guest, rows: all, fields: [id]", all, lacking},
		{"when: user.guest, rows: {tags: user.id}, fields: [id]", own, lacking},
		{own, "rows: {tags: user.id}, fields: all", "write one rule with rows: {any: "},
		{"when: false, " + all, own, `:11: rule "a" never applies, because its when is false`},
		{"when: user.a, " + own, "when: user.b && user.a, " + all, `:12: rule "b" never applies, because the when of rule "a" is true`},
		{"when: user.a==1 || user.b, " + own, "when: user.a == 1, " + all, `:12: rule "b" never applies`},
		{"when: user.a, " + all, "when: user.a && user.guest, " + own, `is true for all its callers; move it before`},
		{"when: user.a && user.b, " + all, "when: user.a, " + own, ""},
		{"when: user.a, " + all, "when: user.a || user.b, " + own, ""},
		{`when: "user.a.all(x, x)", ` + all, `when: "user.b.all(x, x)", ` + own, ""},
		{"when: has(user.tags), " + either, own, `:11: rule "a" reads user.tags in both`},
		{"when: has(user.id), " + own, either, `:11: rule "a" reads user.id in both`},
		{"when: user.guest, " + own, either, lacking},
		{"when: has(user.id), " + own, `rows: {id: "[]"}, fields: all`, ""},
		{"when: user.member, " + either, own, lacking},
		{"when: user.support, rows: all, fields: [id]", own, lacking},
		{"when: user.admin, " + all, own, lacking},
		{"when: user.guest, " + own, "when: 1 == 1 || user.a, " + all, lacking},
		{"when: user.a, " + own, `when: "!has(user.b)", ` + own, `:12: rule "b" has a test or default for a missing claim`},
		{"when: user.a, " + own, `when: user.b, rows: {id: "coalesce(user.id, 1)"}, fields: all`, `:12: rule "b" has a test or default`},
		{"when: user.a, " + own, `when: has(user.b), rows: {tags: "['*'] + coalesce(user.tags, [])"}, fields: all`, ""},
		{"when: user.guest, " + own, "when: user.member, " + all, ""},
		{"when: user.known, " + own, "rows: all, fields: [id]", lacking},
		{"when: user.id == 1, " + own, "rows: {tags: user.id}, fields: all", lacking},
	} {
		v := compileView(t, ruledView+fmt.Sprintf("access:\n- {rule: a, %s}\n- {rule: b, %s}", c[0], c[1]))
		w, refused := slices.Concat(v.Warnings(), v.RefusedRules()), len(v.RefusedRules())
		safe := 2
		if strings.Contains(c[2], "in both") || strings.Contains(c[2], "who lacks") {
			safe = 1
		} else if strings.Contains(c[2], "move it before") {
			safe = 0
		}
		if (safe < 2) != (refused == 1) || SafeRules(v.Declared().Rules()) != safe {
			t.Errorf("%q: refused: %v", c, v.RefusedRules())
		}
		if len(w) != min(1, len(c[2])) || len(w) == 1 && !strings.Contains(w[0].Error(), c[2]) {
			t.Errorf("%q: warnings: %v", c, w)
		}
	}
}

func TestRuleWithTwoConditionsBelowAList(t *testing.T) {
	const (
		items = "{items: {many: order_items, on: {order_id: id}, fields: [order_id, product_id]}}"
		rule  = "\ncache: {}\naccess: [{rule: r, rows: {items.order_id: user.a, items.product_id: 7}, fields: all}]"
	)
	for _, root := range []string{
		"from: orders\nfields: " + items,
		"schemas: {like: \"pub*\"}\nfrom: orders\nfields: " + items,
		"union: {a: {from: customers, fields: [id]}, b: {from: orders, fields: " + items + "}}",
	} {
		if got := compileView(t, "view: v\n"+root+rule).RefusedRules(); len(got) != 1 || !strings.Contains(got[0].Text, "where of a join") {
			t.Errorf("%s: %v", root, got)
		}
	}
}

func TestRuleWithAlternatives(t *testing.T) {
	ruled := func(rows string) string { return ruledView + "access: [{rule: r, rows: {" + rows + "}, fields: all}]" }
	rules := parseOne(t, ruled("any: [{id: 1}, {tags: user.t, any: [{id: 2}, {any: 3}]}], status: user.s")).Rules()
	want := []Line{
		{Path: "access.r.rows.status", Text: "user.s"},
		{Path: "access.r.rows.any[0]", Text: "{id: 1}"},
		{Path: "access.r.rows.any[1]", Text: "{tags: user.t, id: 2}"},
		{Path: "access.r.rows.any[2]", Text: "{tags: user.t, any: 3}"},
	}
	if got := RulesOutline(rules); !slices.Equal(got[1:len(got)-1], want) || rules[0].Rows != nil {
		t.Errorf("outline %+v, and rows %v", got, rules[0].Rows)
	}
	_, err := Compile([]*Definition{parseOne(t, ruled("any: [{id: 1},\n {nobody: 1}]"))}, catalog)
	if err == nil || !strings.Contains(err.Error(), `:11: rule "r": documents have no field "nobody"`) {
		t.Errorf("an unknown field: %v", err)
	}
	for rows, refused := range map[string]int{
		"items.product_id: 1, any: [{id: 1}, {items.product_id: 2}, {items.product_id: 3}]": 1,
		"any: [{items.product_id: 1}, {items.product_id: 2}]":                               0,
	} {
		if got := compileView(t, ruled(rows)).RefusedRules(); len(got) != refused {
			t.Errorf("%s: %v", rows, got)
		}
	}
}

func TestRuleWithBroadLookup(t *testing.T) {
	const own = "rows: {org: user.org}, fields: all"
	for _, c := range [][3]string{
		{"status", own, "give them the lookup [org, status]"},
		{"status, [org, status]", "rows: {org: user.org}, fields: [status]", "with visible fields"},
		{"status", "rows: {any: [{org: user.org}, {id: user.id}]}, fields: all", "value; let them search"},
		{"status, [org, status]", own, ""},
		{"org, id", own, ""},
		{"status", "rows: {org: user.org}, fields: [id]", ""},
		{"status", "rows: all, fields: all", ""},
	} {
		const view = "view: v\nfrom: orders\nfields: {id: , status: , org: {column: customer_id}}\ncache: {lookups: [%s]}\naccess: [{rule: r, %s}]"
		w := compileView(t, fmt.Sprintf(view, c[0], c[1])).Warnings()
		if len(w) != min(1, len(c[2])) || len(w) == 1 && (w[0].Line != 5 || !strings.Contains(w[0].Text, c[2])) {
			t.Errorf("%q: warnings: %v", c, w)
		}
	}
}
