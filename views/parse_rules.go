package views

import (
	"fmt"
	"slices"

	"cel.dev/cel-go/common/types"
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// Limits of an access section. Each request of an end user may evaluate all of it.
const (
	rulesMax     = 64
	ruleRowsMax  = 16 // conditions of one rule, with those of its alternatives
	ruleDepthMax = 3  // levels of any
)

// rulesDef is the access section.
type rulesDef struct {
	list   []*ruleDef
	broken bool // a mistake was reported, so the list may lack a condition
}

type ruleDef struct {
	name      word
	when      *exprDef // may be nil
	allRows   bool
	selection RuleChoice
	compared  []word // the fields of all conditions in selection
	allFields bool
	fields    []word
	history   bool
}

var ruleKeys = []string{"rule", "when", "rows", "fields", "history"}

// rules reads the access section.
func (p *parser) rules(n *yaml.Node) *rulesDef {
	def, before := &rulesDef{}, len(p.Problems)
	switch {
	case yamlfile.IsNull(n) || n.Kind == yaml.SequenceNode && len(n.Content) == 0:
		p.fail(n, "access has no rule; add one, or remove the section to keep the view from end users")
	case n.Kind != yaml.SequenceNode:
		p.fail(n, "access must be a list of rules, such as [{rule: owner, rows: {user_id: user.id}, fields: all}]")
	case len(n.Content) > rulesMax:
		p.fail(n, "access has %d rules, and a view may have up to %d", len(n.Content), rulesMax)
	default:
		for _, item := range yamlfile.Items(n) {
			r := p.rule(item)
			if i := slices.IndexFunc(def.list, func(other *ruleDef) bool { return other.name.text == r.name.text }); i >= 0 && r.name.text != "" {
				p.Addf(r.name.line, "rule %q is also declared on line %d; give one of them another name", r.name.text, def.list[i].name.line)
			}
			def.list = append(def.list, r)
		}
	}
	def.broken = len(p.Problems) > before
	return def
}

// rule reads one rule.
func (p *parser) rule(n *yaml.Node) *ruleDef {
	r := &ruleDef{name: word{line: n.Line}}
	has := p.Pairs(n, "a rule", ruleKeys, func(key, value *yaml.Node) {
		switch key.Value {
		case "rule":
			if r.name = p.text(value, "rule"); r.name.text != "" && !diag.IsValidName(r.name.text) {
				p.fail(value, "rule name %q is not a name: %s", r.name.text, diag.NameRule)
			}
		case "when":
			r.when = p.userExpr(value, "when", "true or false", isCondition)
		case "rows":
			p.ruleRows(r, value)
		case "fields":
			p.ruleFields(r, value)
		case "history":
			r.history = p.boolean(value, "history")
		}
	})
	if n.Kind != yaml.MappingNode {
		return r
	}
	what := "a rule"
	if r.name.text != "" {
		what = fmt.Sprintf("rule %q", r.name.text)
	}
	for _, needed := range [][2]string{
		{"rule", "name; add rule: NAME"},
		{"rows", "rows; add conditions such as rows: {user_id: user.id}, or rows: all"},
		{"fields", "fields; list the visible ones, or write fields: all"},
	} {
		if !has[needed[0]] && !intended(n, needed[0], ruleKeys) {
			p.fail(n, "%s has no %s", what, needed[1])
		}
	}
	return r
}

func isAll(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Value == "all" }

func (p *parser) ruleRows(r *ruleDef, n *yaml.Node) {
	switch r.allRows = isAll(n); {
	case r.allRows:
	case n.Kind != yaml.MappingNode || len(n.Content) == 0:
		p.fail(n, "rows must be all, or a mapping of fields to their values, such as {user_id: user.id}")
	default:
		if r.selection = p.ruleConditions(r, n, 0); len(r.compared) > ruleRowsMax {
			p.fail(n, "rows has %d conditions, and a rule may have up to %d", len(r.compared), ruleRowsMax)
			r.compared = nil
		}
	}
}

// ruleConditions reads the mapping of rows, or that of an alternative below depth levels of any.
func (p *parser) ruleConditions(r *ruleDef, n *yaml.Node, depth int) (rows RuleChoice) {
	p.Pairs(n, "rows", nil, func(key, value *yaml.Node) {
		what := fmt.Sprintf("the value of %q", key.Value)
		switch {
		case key.Value == "any" && value.Kind != yaml.ScalarNode:
			rows.Any = p.ruleAlternatives(r, value, depth+1)
		case value.Kind == yaml.SequenceNode && len(value.Content) > 0 && value.Content[0].Kind == yaml.MappingNode:
			p.fail(value, "%s must be one expression; alternatives go under any, as in %s", what, anyExample)
		case value.Kind == yaml.SequenceNode:
			p.fail(value, `%s must be one expression; write a list in quotes, as in "['paid', 'shipped']"`, what)
		case len(r.compared) >= ruleRowsMax: // ruleRows reports the number
			r.compared = append(r.compared, word{key.Value, key.Line})
		default:
			if values := p.userExpr(value, what, "a text, an integer, a boolean or a list of them", isRuleValue); values != nil {
				r.compared = append(r.compared, word{key.Value, key.Line})
				rows.Rows = append(rows.Rows, RuleRow{Field: key.Value, Expression: values.text})
			}
		}
	})
	return rows
}

const anyExample = "any: [{owner: user.id}, {team: user.teams}]"

// ruleAlternatives reads the list under any.
func (p *parser) ruleAlternatives(r *ruleDef, n *yaml.Node, depth int) (alternatives [][]RuleRow) {
	switch {
	case n.Kind != yaml.SequenceNode || len(n.Content) == 0:
		p.fail(n, "any must be a list of alternatives, such as %s", anyExample)
	case depth > ruleDepthMax:
		p.fail(n, "any is more than %d levels deep; move these alternatives into an outer list", ruleDepthMax)
	case len(n.Content) > ruleRowsMax:
		p.fail(n, "any has %d alternatives, and a rule may have up to %d conditions", len(n.Content), ruleRowsMax)
	default:
		for _, item := range yamlfile.Items(n) {
			if item.Kind != yaml.MappingNode || len(item.Content) == 0 {
				p.fail(item, "an alternative must be a mapping of fields to their values, as in %s", anyExample)
			} else if inner := p.ruleConditions(r, item, depth); inner.Any == nil {
				alternatives = append(alternatives, inner.Rows)
			} else {
				alternatives = append(alternatives, (&Rule{Choice: &inner}).Alternatives()...)
			}
		}
	}
	return alternatives
}

func (p *parser) ruleFields(r *ruleDef, n *yaml.Node) {
	switch r.allFields = isAll(n); {
	case r.allFields:
	case n.Kind != yaml.SequenceNode || len(n.Content) == 0:
		p.fail(n, "fields of a rule must be all, or a list of the visible fields, such as [id, customer.name]")
	default:
		r.fields = slices.DeleteFunc(p.words(n, "a field of a rule"), func(w word) bool { return w.text == "" })
	}
}

// userExpr reads and checks an expression over user. fits accepts the types that wanted describes. It returns nil after
// a problem.
func (p *parser) userExpr(n *yaml.Node, what, wanted string, fits func(*types.Type) bool) *exprDef {
	def := p.expr(n, what)
	if def == nil {
		return nil
	}
	program, problems := expr.CompileRule(def.text)
	if program != nil && fits(program.Type()) {
		return def
	}
	if program != nil {
		p.Addf(def.line, "%s must be %s, and is %s", what, wanted, expr.TypeName(program.Type()))
	}
	for _, problem := range problems {
		p.Addf(def.line+problem.Line, "%s%s", problem, userHint(problem.Message))
	}
	return nil
}

// userHint returns the fix for an unknown name in the expression of a rule, or "".
func userHint(message string) string {
	m := undeclaredName.FindStringSubmatch(message)
	switch {
	case m == nil:
		return ""
	case m[1] == "jwt":
		return "; a rule sees only user, which has the claims that the issuer's configuration names"
	case m[1] == "row" || m[1] == "doc":
		return "; a rule sees only user, and compares fields in rows, as in rows: {user_id: user.id}"
	}
	return fmt.Sprintf(`; write user.%[1]s for a claim, or "'%[1]s'" for a text`, m[1])
}

func isCondition(t *types.Type) bool { return t.Kind() == types.BoolKind || t.Kind() == types.DynKind }

func isRuleValue(t *types.Type) bool {
	if t.Kind() == types.ListKind {
		t = t.Parameters()[0]
	}
	return slices.Contains([]types.Kind{types.DynKind, types.StringKind, types.IntKind, types.UintKind, types.BoolKind}, t.Kind())
}
