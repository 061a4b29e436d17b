package config

import (
	"maps"
	"slices"
	"strings"
)

// Consumer configures which events a consumer gets. Producers need not know of it.
type Consumer struct {
	// Types has the types that it reads, each with the version that it wants; orders.* stands for all that begin so.
	// Without a version, events come in the version that they have. In YAML, a list of types is enough. Default: all
	// types, as they are.
	Types map[string]int `yaml:"types"`
	// View makes a relay or queue get the documents of this view instead of other events: first all, and then each one
	// that changes. It excludes Types, From and Recovered. Default none.
	View string `yaml:"view,omitempty"`
	// Mode is notification (that something has happened), state (with all data) or sourcing (as it was written).
	// Default state.
	Mode string `yaml:"mode"`
	// To sends the events to a broker, a queue or a webhook. Default: the consumer reads them through the API.
	To *Relay `yaml:"to,omitempty"`
	// Queue lets workers pull the events over HTTP, each event by one worker. It excludes To. Default none.
	Queue *Queue `yaml:"queue,omitempty"`
	// When is a CEL condition: only events for which it is true are sent. Default: all.
	When string `yaml:"when,omitempty"`
	// Pattern is an event pattern of Amazon EventBridge: only events that match are sent. Default: all.
	Pattern any `yaml:"pattern,omitempty"`
	// From is where a relay or queue begins when it is new: now, beginning for all stored events, or existing for the
	// rows that its tables have, and their changes from now on. Default now.
	From string `yaml:"from,omitempty"`
	// Recovered makes a relay or queue also get the differences of a table that has changed without events, for example
	// in a migration. With false, it gets only the gap. Default: true if the consumer keeps a copy of a table.
	Recovered *bool `yaml:"recovered,omitempty"`
}

// KeepsCopy reports whether the settings show that the receiver keeps a copy of tables.
func (c *Consumer) KeepsCopy() bool {
	return c.View == "" && (c.From == "existing" || c.To != nil && c.To.Tombstones && c.To.Preset != "debezium")
}

// GetsRecovered returns Recovered, or its default. gotRows reports whether existing rows were requested for the consumer.
func (c *Consumer) GetsRecovered(gotRows bool) bool {
	if c.Recovered != nil {
		return *c.Recovered
	}
	return gotRows || c.KeepsCopy()
}

// validateDelivery checks the settings that make a consumer a relay or a queue.
func (p *parser) validateDelivery(at string, c *Consumer) {
	_, named := p.lines[at+".queue"]
	switch {
	case c.To != nil && c.Queue != nil:
		p.add(p.line(at+".queue"), "%s has both to and queue; make a consumer for each", at)
	case c.To != nil:
		p.validateRelay(at+".to", c.To)
	case c.Queue != nil || named:
		p.validateQueue(at+".queue", c.Queue)
	default:
		for name, set := range map[string]bool{"when": c.When != "", "pattern": c.Pattern != nil, "from": c.From != "", "recovered": c.Recovered != nil && *c.Recovered, "view": c.View != ""} {
			if set {
				p.add(p.line(at+"."+name), "%s.%s is for consumers that events are sent to; add to: with an address, or queue: {}", at, name)
			}
		}
	}
}

// validateViewConsumer refuses the settings that mean nothing for documents.
func (p *parser) validateViewConsumer(at string, c *Consumer) {
	others := map[string]bool{
		"types": len(c.Types) > 0, "from": c.From != "", "recovered": c.Recovered != nil && *c.Recovered, "to.preset": c.To != nil && c.To.Preset == "debezium",
	}
	for _, name := range slices.Sorted(maps.Keys(others)) {
		if others[name] {
			p.add(p.line(at+"."+name), "%s has a view, so it gets all documents and then their changes; remove %s", at, name)
		}
	}
}

func (p *parser) validateConsumers(consumers map[string]Consumer) {
	for _, name := range slices.Sorted(maps.Keys(consumers)) {
		at, c := "events.consumers."+name, consumers[name]
		if c.Mode != "" {
			p.oneOf(at+".mode", c.Mode, "notification", "state", "sourcing")
		}
		p.validateDelivery(at, &c)
		if c.View != "" {
			p.validateViewConsumer(at, &c)
		}
		if c.From != "" {
			p.oneOf(at+".from", c.From, "now", "beginning", "existing")
		}
		for _, t := range slices.Sorted(maps.Keys(c.Types)) {
			line, version := p.line(at+".types."+t), c.Types[t]
			all, pattern := strings.CutSuffix(t, "*")
			switch {
			case t == "" || pattern && (!strings.HasSuffix(all, ".") || all == "."):
				p.add(line, "%s.types: %q is not an event type; want order.placed, or order.* for all types with this prefix", at, t)
			case pattern && version != 0:
				p.add(line, "%s.types.%s: a pattern has no version, because each type has its own; list the types, or remove the version", at, t)
			case version < 0:
				p.add(line, "%s.types.%s is %d; versions begin with 1", at, t, version)
			case c.Mode == "sourcing" && version != 0:
				p.add(line, "%s.types.%s: with mode sourcing, events have the version in which they were written; write %s: without a version", at, t, t)
			}
		}
	}
}
