package processfile

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// withVerdict are the variables of "refuse".
var withVerdict = []string{"answer", "key", "state"}

// refusals reads "refuse": one condition, or a list of them.
func (p *parser) refusals(s *process.Step, n *yaml.Node, what string) {
	const example = `{when: "answer.status == 'declined'", reason: answer.message}`
	nodes := yamlfile.Items(n)
	if len(nodes) == 0 {
		nodes = append(nodes, n) // an empty list lacks "when", too
	}
	for _, node := range nodes {
		if yamlfile.Find(node, "when") == nil {
			p.Addf(node.Line, `%s needs "when", as in %s`, what, example)
		}
		if node.Kind != yaml.MappingNode {
			continue
		}
		r := &process.Refusal{}
		p.Pairs(node, what, []string{"when", "reason", "undo"}, func(key, value *yaml.Node) {
			switch key.Value {
			case "when":
				r.When = p.expression(value, what+".when", withVerdict)
			case "reason":
				r.Reason = p.expression(value, what+".reason", withVerdict)
			case "undo":
				if value.Tag != "!!bool" || value.Decode(&r.Undo) != nil {
					p.Addf(value.Line, "%s.undo must be true or false: whether the undo of this step runs too", what)
				} else if r.Undo && s.Undo == nil {
					p.Addf(value.Line, "%s.undo is true, but the step has no undo", what)
				}
			}
		})
		r.Paths = r.When.MemberPaths("answer")
		s.Refusals, s.AnswerPaths = append(s.Refusals, r), slices.Concat(s.AnswerPaths, r.Paths, r.Reason.MemberPaths("answer"))
	}
	slices.SortFunc(s.AnswerPaths, slices.Compare)
	s.AnswerPaths = slices.CompactFunc(s.AnswerPaths, slices.Equal)
}
