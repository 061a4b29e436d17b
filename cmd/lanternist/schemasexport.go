package main

import (
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/schemas/listing"
)

type schemasExportCmd struct {
	configFlag
	AsyncAPI bool `name:"asyncapi" help:"As an AsyncAPI 3 document."`
}

// Run prints every event type, declared or of a table or view, with the JSON Schema of each of its versions.
func (c *schemasExportCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	types, err := eventTypes(a.ctx, cfg)
	if err != nil {
		return err
	}
	if !c.AsyncAPI {
		return output.JSON(a.stdout, types)
	}
	document, err := listing.AsyncAPI(types, version)
	if err != nil {
		return err
	}
	_, err = a.stdout.Write(append(document, '\n'))
	return err
}
