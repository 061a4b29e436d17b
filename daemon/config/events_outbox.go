package config

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Outbox is a table whose inserted rows are events.
type Outbox struct {
	// Table is schema.table. Required.
	Table string `yaml:"table"`
	// Columns has the table's names for the parts of an event: id, aggregatetype, aggregateid, type, payload, version,
	// metadata, correlation_id, causation_id, traceparent and tracingspancontext. Default: the same names.
	Columns map[string]string `yaml:"columns,omitempty"`
}

// Outboxes are tables whose inserted rows are events. In YAML a single one needs no list.
type Outboxes []Outbox

// outboxForms are the ways to write Outboxes, for messages.
const outboxForms = "a mapping, {table: public.outbox}, or a list of them"

// UnmarshalYAML implements yaml.Unmarshaler.
func (o *Outboxes) UnmarshalYAML(n *yaml.Node) error {
	switch {
	case n.Kind == yaml.SequenceNode:
		return n.Decode((*[]Outbox)(o))
	case n.Kind == yaml.MappingNode:
		*o = make(Outboxes, 1)
		return n.Decode(&(*o)[0])
	case n.Tag == "!!null":
		return nil
	}
	return &yaml.TypeError{Errors: []string{fmt.Sprintf("line %d: events.outbox must be %s", n.Line, outboxForms)}}
}

func (p *parser) validateOutboxes(outboxes Outboxes) {
	for i, o := range outboxes {
		at := "events.outbox"
		if _, listed := p.lines[fmt.Sprintf("%s[%d].table", at, i)]; listed || len(outboxes) > 1 {
			at = fmt.Sprintf("%s[%d]", at, i)
		}
		if o.Table == "" {
			p.missing(at+".table", "the table whose rows are events, for example public.outbox")
		} else if schema, name, ok := strings.Cut(o.Table, "."); !ok || schema == "" || name == "" {
			p.add(p.line(at+".table"), "%s.table: %q must be schema.table; did you mean %q?", at, o.Table, "public."+o.Table)
		}
	}
}
