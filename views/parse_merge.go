package views

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

var mergeKeys = []string{"merge", "by", "at", "source", "prefer", "removed", "tag", "cel", "value", "as", "hidden"}

// policy is a built-in way to merge, with the keys that it needs, what each of them is, and the optional keys.
type policy struct {
	name  string
	needs [][2]string
	takes []string
}

var policies = []policy{
	{"last_writer", [][2]string{{"at", "the column with the time at which a row was written"}}, []string{"source"}},
	{"preference", [][2]string{{"source", "the column with the source of a row"}, {"prefer", "its values, the most trusted first"}}, []string{"at"}},
	{"counter", [][2]string{{"source", "the column with the source of a count"}}, []string{"removed"}},
	{"set", nil, []string{"removed", "tag", "at"}},
}

func policyNames() []string {
	names := make([]string, len(policies))
	for i := range policies {
		names[i] = policies[i].name
	}
	return names
}

// merge reads a field that merges the rows of a join. It returns nil if that cannot be compiled.
func (p *parser) merge(what string, n *yaml.Node, f *fieldDef) *mergeDef {
	m := &mergeDef{}
	keys := map[string]*yaml.Node{}
	seen := p.Pairs(n, what, mergeKeys, func(key, value *yaml.Node) {
		keys[key.Value] = key
		switch key.Value {
		case "merge":
			m.of = p.text(value, "merge")
		case "by":
			m.by = p.text(value, "by")
		case "at":
			m.at = p.words(value, "at")
		case "source":
			m.source = p.text(value, "source")
		case "prefer":
			m.prefer = p.words(value, "prefer")
		case "removed":
			m.removed = p.text(value, "removed")
		case "tag":
			m.tag = p.text(value, "tag")
		case "cel":
			m.expr = p.expr(value, "cel")
		case "value":
			m.value = p.text(value, "value")
		default:
			p.commonKey(f, key, value)
		}
	})
	if !p.checkMerge(what, n, m, seen, keys) || m.of.text == "" {
		return nil
	}
	return m
}

// checkMerge reports keys of a merge that are missing or do not go together.
func (p *parser) checkMerge(what string, n *yaml.Node, m *mergeDef, seen map[string]bool, keys map[string]*yaml.Node) bool {
	found := len(p.Problems)
	allowed := []string{"merge", "as", "hidden"}
	how := "cel"
	switch {
	case seen["by"] == seen["cel"]:
		p.fail(n, "%s needs either by (%s) or cel, a function of a and b, to merge with", what, strings.Join(policyNames(), ", "))
		return false
	case seen["cel"]:
		allowed = append(allowed, "cel", "value")
	default:
		how = m.by.text
		i := slices.IndexFunc(policies, func(known policy) bool { return known.name == how })
		if i < 0 {
			if how != "" {
				p.Addf(m.by.line, "%s cannot be merged by %q: there are %s%s", what, how, strings.Join(policyNames(), ", "), suggestion(how, policyNames()))
			}
			return false
		}
		allowed = append(append(allowed, "by"), policies[i].takes...)
		for _, needed := range policies[i].needs {
			allowed = append(allowed, needed[0])
			if !seen[needed[0]] {
				p.fail(n, "%s is merged by %s, which needs %s: %s", what, how, needed[0], needed[1])
			}
		}
	}
	for _, key := range mergeKeys {
		if seen[key] && !slices.Contains(allowed, key) {
			p.fail(keys[key], "%s is merged by %s, which has no %s", what, how, key)
		}
	}
	if how == "set" {
		p.checkSet(what, m, seen, keys)
	}
	return len(p.Problems) == found
}

// checkSet reports keys that do not go together in a set: tag and at are two ways to identify the addition that was
// removed.
func (p *parser) checkSet(what string, m *mergeDef, seen map[string]bool, keys map[string]*yaml.Node) {
	switch {
	case seen["tag"] && seen["at"]:
		p.fail(keys["tag"], "%s has both tag and at: only one of them can identify an addition", what)
	case (seen["tag"] || seen["at"]) && !seen["removed"]:
		p.fail(keys["merge"], "%s has no removed: the column that marks an element as removed, or has the time of the removal", what)
	case len(m.at) > 1:
		p.fail(keys["at"], "%s is merged by set, so at must be one column", what)
	}
}
