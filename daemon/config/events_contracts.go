package config

import "github.com/lanternist/lanternist/schemas/contracts"

// Contracts configures where declared event types are, and what their new versions must keep.
type Contracts struct {
	// Dir is the folder that has a folder for each type. Default none: there are no declared types.
	Dir string `yaml:"dir"`
	// Compatibility is what a new version must keep, unless its type.yaml sets another mode: backward, forward, full,
	// each also with _transitive, or none. Default backward.
	Compatibility string `yaml:"compatibility"`
	// Strict refuses events whose type has no contract where they are written: POST /v1/streams, package eventstore,
	// and the SQL functions lanternist.append and lanternist.emit. It needs Dir. Default false.
	Strict bool `yaml:"strict"`
}

func (p *parser) validateContracts(c *Contracts) {
	p.oneOf("events.contracts.compatibility", c.Compatibility, contracts.Modes()...)
	if c.Strict && c.Dir == "" {
		p.addAt("events.contracts.strict", "events.contracts.strict: no event type is declared; set events.contracts.dir")
	}
}
