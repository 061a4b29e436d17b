package process

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"go.yaml.in/yaml/v3"
)

// withVerdict are the variables of "refuse".
var withVerdict = []string{"answer", "key", "state"}

// refusal is a condition under which an answer refuses its step.
type refusal struct {
	when   *expression
	paths  [][]string  // what when reads of the answer
	reason *expression // may be nil
	undo   bool        // the step's own undo also runs
}

// refusals reads "refuse": one condition, or a list of them.
func (p *parser) refusals(s *step, n *yaml.Node, what string) {
	const example = `{when: "answer.status == 'declined'", reason: answer.message}`
	nodes := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode && len(n.Content) > 0 {
		nodes = n.Content
	}
	for _, node := range nodes {
		if node = resolve(node); find(node, "when") == nil {
			p.addf(node.Line, `%s needs "when", as in %s`, what, example)
		}
		if node.Kind != yaml.MappingNode {
			continue
		}
		r := &refusal{}
		p.pairs(node, what, []string{"when", "reason", "undo"}, func(key, value *yaml.Node) {
			switch key.Value {
			case "when":
				r.when = p.expression(value, what+".when", withVerdict)
			case "reason":
				r.reason = p.expression(value, what+".reason", withVerdict)
			case "undo":
				if value.Tag != "!!bool" || value.Decode(&r.undo) != nil {
					p.addf(value.Line, "%s.undo must be true or false: whether the undo of this step runs too", what)
				} else if r.undo && s.undo == nil {
					p.addf(value.Line, "%s.undo is true, but the step has no undo", what)
				}
			}
		})
		r.paths = memberPaths(r.when, "answer")
		s.refusals, s.answerPaths = append(s.refusals, r), slices.Concat(s.answerPaths, r.paths, memberPaths(r.reason, "answer"))
	}
	slices.SortFunc(s.answerPaths, slices.Compare)
	s.answerPaths = slices.CompactFunc(s.answerPaths, slices.Equal)
}

// memberPaths returns the paths of the members of a variable that an expression reads. An empty path is the whole
// value.
func memberPaths(e *expression, variable string) [][]string {
	if e == nil {
		return nil
	}
	// A member is visited before the expression that selects from it, so the longest path replaces the shorter ones.
	found := map[int64][]string{} // by the ID of the outermost selection
	ast.PostOrderVisit(e.program.Tree(), ast.NewExprVisitor(func(n ast.Expr) {
		switch n.Kind() {
		case ast.IdentKind:
			if strings.TrimPrefix(n.AsIdent(), ".") == variable {
				found[n.ID()] = nil
			}
		case ast.SelectKind:
			if path, ok := found[n.AsSelect().Operand().ID()]; ok {
				delete(found, n.AsSelect().Operand().ID())
				found[n.ID()] = append(path, n.AsSelect().FieldName())
			}
		}
	}))
	return slices.SortedFunc(maps.Values(found), slices.Compare)
}

// checksAnswer reports whether an answer can refuse the step. s may be nil.
func (s *state) checksAnswer() bool { return s != nil && s.do != nil && len(s.do.refusals) > 0 }

// judge returns the first refusal of a step that an answer meets, with its reason, or nil. A result without an answer
// was stored before the definition had a condition, and is accepted.
func (d *decider) judge(s *state, result *Result) (_ *refusal, reason string, _ error) {
	if !s.checksAnswer() || result.Answer == nil {
		return nil, "", nil
	}
	for _, r := range s.do.refusals {
		if path := result.lacks(r.paths); path != "" {
			return nil, "", fmt.Errorf("the conditions read %s, which was not stored; skip accepts the answer, and undo refuses it", path)
		}
	}
	v := d.values()
	v.answer, v.columns = result.Answer, merge(v.columns, result.Before)
	for _, r := range s.do.refusals {
		if holds, err := r.when.holds(v); err != nil {
			return nil, "", err
		} else if holds {
			return r, Printable(r.explain(v)), nil
		}
	}
	return nil, "", nil
}

// explain returns the reason of a refusal. A mistake in it does not keep the steps from being undone.
func (r *refusal) explain(v *values) string {
	standard := "refused by its answer: " + r.when.text
	if r.reason == nil {
		return standard
	}
	reason, err := r.reason.string(v)
	if err != nil {
		return fmt.Sprintf("%s (%v)", standard, err)
	}
	return cmp.Or(reason, standard)
}
