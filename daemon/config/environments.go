package config

import (
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

const (
	environmentsKey = "environments"
	// environmentVariable selects an environment. It has no default: if it were forgotten in production, the daemon
	// would run without the sinks and the protections that only production has.
	environmentVariable = "LANTERNIST_ENV"
)

// selectEnvironment returns the common settings of a file, merged with those of the selected environment, or nil if
// none is selected. It also returns the other environments.
func (p *parser) selectEnvironment(root *yaml.Node) (merged *yaml.Node, others []*yaml.Node) {
	if yamlfile.Find(root, environmentsKey) == nil {
		return root, nil
	}
	// References are resolved in place, so environments must not share nodes.
	root, mistakes := yamlfile.WithoutAliases(root)
	for _, m := range mistakes {
		p.add(m.Line, "%s", m.Text)
	}
	if root == nil {
		return nil, nil
	}
	section, common := splitSection(root, environmentsKey)
	names, settings := p.environments(section)
	name, _ := p.env(environmentVariable)
	name = trimLineBreaks(name)
	line, known := section.Content[0].Line, strings.Join(names, ", ")
	switch i := slices.Index(names, name); {
	case len(names) == 0:
	case name == "" && p.running:
		p.add(line, "environments: the daemon was started without %s; restart it with one of: %s", environmentVariable, known)
	case name == "":
		p.add(line, "environments: %s is not set; set it to one of: %s", environmentVariable, known)
	case i < 0:
		p.add(line, "environments: %s is %q; set it to one of: %s", environmentVariable, name, known)
	default:
		p.merge(common, settings[i], "")
		return common, slices.Delete(settings, i, i+1)
	}
	return nil, settings
}

// environments returns the name and the settings of each environment. section has only the key environments.
func (p *parser) environments(section *yaml.Node) (names []string, settings []*yaml.Node) {
	w := yamlfile.Walker{File: p.file}
	w.Pairs(section, "the file", nil, func(key, all *yaml.Node) {
		if all.Kind != yaml.MappingNode || len(all.Content) == 0 {
			w.Addf(key.Line, "environments must have settings by name, such as {development: {}, production: {log: {format: json}}}")
			return
		}
		w.Pairs(all, environmentsKey, nil, func(name, value *yaml.Node) {
			p.hasShape(value, reflect.TypeFor[Config](), environmentsKey+"."+name.Value)
			names, settings = append(names, name.Value), append(settings, value)
		})
	})
	for _, problem := range w.Problems {
		p.problems = append(p.problems, Problem{problem.File, problem.Line, problem.Text})
	}
	return names, settings
}

// merge adds the keys of one mapping to another. It merges two mappings with the same key, and replaces any other value.
func (p *parser) merge(common, own *yaml.Node, path string) {
	places := map[string]int{}
	for i := 0; i+1 < len(common.Content); i += 2 {
		places[common.Content[i].Value] = i
	}
	for pair := range slices.Chunk(own.Content, 2) {
		key, value := pair[0], pair[1]
		i, shared := places[key.Value]
		if !shared {
			common.Content = append(common.Content, pair...)
			continue
		}
		delete(places, key.Value) // a repeated key is appended, and walk reports it
		at, old := strings.TrimPrefix(path+"."+key.Value, "."), common.Content[i+1]
		if at == "views" && old.Kind != value.Kind {
			expandViews(old)
			expandViews(value)
		}
		switch {
		case old.Kind == yaml.MappingNode && value.Kind == yaml.MappingNode:
			p.merge(old, value, at)
		case yamlfile.IsNull(value) && !yamlfile.IsNull(old):
			p.addFor(at, key.Line, "%s has no value, but an environment cannot remove a setting; move it from line %d to the environments that need it",
				at, common.Content[i].Line)
		default:
			copy(common.Content[i:], pair)
		}
	}
}

// expandViews replaces a list of view files by the mapping that it is short for.
func expandViews(n *yaml.Node) {
	if files := *n; n.Kind == yaml.SequenceNode {
		*n = yaml.Node{Kind: yaml.MappingNode, Line: n.Line, Content: []*yaml.Node{{Kind: yaml.ScalarNode, Value: "files", Line: n.Line}, &files}}
	}
}

// checkUnselected reports unknown keys, malformed values and secrets in clear text in environments that are not in
// force. It reads none of their variables and files.
func (p *parser) checkUnselected(environments []*yaml.Node) {
	for _, settings := range environments {
		other := newParser(p.file, func(string) (string, bool) { return "", false })
		other.needs, other.settings = needsNothing, p.settings
		other.decode(settings, &Config{})
		for _, problem := range other.problems {
			if !slices.Contains(p.problems, problem) { // an alias repeats the mistakes of its anchor
				p.problems = append(p.problems, problem)
			}
		}
	}
}
