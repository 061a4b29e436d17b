package config

import (
	"reflect"

	"go.yaml.in/yaml/v3"
)

// shapeNames name the kinds of nodes in messages.
var shapeNames = map[yaml.Kind]string{
	yaml.ScalarNode:   "a single value",
	yaml.SequenceNode: "a list",
	yaml.MappingNode:  "a mapping",
}

// hasShape reports whether a node is of the kind that its type is read from. If not, it reports the problem and empties
// the node, because the decoder's message would name Go types.
func (p *parser) hasShape(n *yaml.Node, t reflect.Type, path string) bool {
	if t == reflect.TypeFor[Secret]() {
		t = reflect.TypeFor[string]() // a list or a mapping would be read as no secret at all
	}
	_, custom := reflect.TypeAssert[yaml.Unmarshaler](reflect.New(t))
	if custom || t.Kind() == reflect.Interface || n.Kind == yaml.AliasNode || n.ShortTag() == "!!null" {
		return true
	}
	want, example := yaml.ScalarNode, ""
	switch t.Kind() {
	case reflect.Struct, reflect.Map:
		want, example = yaml.MappingNode, ": {name: value}"
	case reflect.Slice:
		want, example = yaml.SequenceNode, ": [a, b]"
	}
	if n.Kind == want {
		return true
	}
	p.addFor(path, n.Line, "%s is %s; want %s%s", path, shapeNames[n.Kind], shapeNames[want], example)
	p.refused[path] = true
	*n = nullNode(n.Line)
	return false
}

func nullNode(line int) yaml.Node { return yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null", Line: line} }
