package config

import (
	"reflect"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

// expandTypes replaces the short forms of a consumer's types by the mapping that they stand for. These are one type,
// and a list whose items are types, or types with their versions.
func (p *parser) expandTypes(consumer *yaml.Node, path string) {
	path += ".types"
	for i := 0; i+1 < len(consumer.Content); i += 2 {
		key, value := consumer.Content[i], yamlfile.Resolve(consumer.Content[i+1])
		if key.Value != "types" || value.Kind == yaml.MappingNode || value.ShortTag() == "!!null" {
			continue
		}
		items := []*yaml.Node{value}
		if value.Kind == yaml.SequenceNode {
			items = value.Content
		}
		if len(items) == 0 {
			p.add(value.Line, "%s is an empty list; name the types, or remove the setting for all types", path)
		}
		mapping := &yaml.Node{Kind: yaml.MappingNode, Tag: "!!map", Line: value.Line}
		for _, item := range items {
			switch item = yamlfile.Resolve(item); item.Kind {
			case yaml.MappingNode:
				mapping.Content = append(mapping.Content, item.Content...)
			case yaml.ScalarNode:
				name, version := *item, nullNode(item.Line)
				p.resolve(&name, reflect.TypeFor[string](), path)
				mapping.Content = append(mapping.Content, &name, &version)
			default:
				p.add(item.Line, "%s has a list in its list; want [order.placed, orders.*]", path)
			}
		}
		consumer.Content[i+1] = mapping
	}
}
