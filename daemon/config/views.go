package config

import (
	"fmt"
	"reflect"

	"go.yaml.in/yaml/v3"
)

// Views configures which files declare views, and what happens when one changes. In YAML a list of files is enough.
type Views struct {
	// Files are paths or patterns, relative to the configuration. Default none.
	Files []string `yaml:"files"`
	// AutoRebuild rebuilds a view when its definition has changed; otherwise a rebuild must be requested. Default true.
	AutoRebuild *bool `yaml:"auto_rebuild"`
	// Editable lets the API, and so the console's designer, write view files. Default false.
	Editable bool `yaml:"editable,omitempty"`
}

// viewsForms are the ways to write Views, for messages.
const viewsForms = "a list of files, [views/*.yaml], or a mapping, {files: [views/*.yaml], auto_rebuild: true}"

// UnmarshalYAML implements yaml.Unmarshaler.
func (v *Views) UnmarshalYAML(n *yaml.Node) error {
	switch {
	case n.Kind == yaml.SequenceNode:
		return n.Decode(&v.Files)
	case n.Kind == yaml.MappingNode:
		type plain Views
		return n.Decode((*plain)(v))
	case n.Tag == "!!null":
		return nil
	}
	return &yaml.TypeError{Errors: []string{fmt.Sprintf("line %d: views must be %s", n.Line, viewsForms)}}
}

// validateViews refuses a deployment that has nothing to do, unless it states that it has no consumers. One with a sink
// must state that it has no views, because the daemon deletes the documents of views that are not configured.
func (p *parser) validateViews(c *Config) {
	const files = "the files that declare views: " + viewsForms
	hasEvents := c.Events.Consumers != nil || len(c.Events.Processes) > 0 || c.Events.Audit != nil
	hasSink := c.Postgres != nil || c.Elasticsearch != nil || c.Redis != nil
	switch {
	case len(c.Views.Files) > 0:
	case !hasEvents:
		p.missing("views", files+"; a deployment without views needs events.consumers or events.processes"+
			"; to run with nothing deployed, write events: {consumers: {}}")
	case hasSink && c.Views.Files == nil:
		p.missing("views", files+"; write views: [] for none, which deletes the documents of earlier views")
	}
}

// shorthand returns the type of the short form that n has in place of t's usual one, or t if n is no short form.
func shorthand(n *yaml.Node, t reflect.Type) reflect.Type {
	if t == reflect.TypeFor[Views]() && n.Kind == yaml.SequenceNode {
		return reflect.TypeFor[[]string]()
	}
	if t == reflect.TypeFor[Outboxes]() && n.Kind == yaml.MappingNode {
		return reflect.TypeFor[Outbox]()
	}
	if t == reflect.TypeFor[Relay]() && n.Kind == yaml.ScalarNode {
		return reflect.TypeFor[Secret]()
	}
	return t
}
