package main

import (
	"cmp"
	"fmt"

	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/schemas/contracts"
)

type schemasDiffCmd struct {
	configFlag
	Type string `arg:"" help:"A declared event type: order.placed."`
	From int    `arg:"" optional:"" help:"The older version. Default: the one before the newest."`
	To   int    `arg:"" optional:"" help:"The newer version. Default: the newest."`
	JSON bool   `help:"Print as JSON."`
}

// typeDiff is what --json prints.
type typeDiff struct {
	Changes  []contracts.Change   `json:"changes"`
	Readings []*contracts.Reading `json:"readings"`
}

// Run prints the differences between two versions of a type, and whether each version reads the other. It reads only
// files.
func (c *schemasDiffCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	registry, err := events.LoadContracts(cfg)
	if err != nil {
		return badInput(err)
	}
	t, err := registry.Type(c.Type)
	if err != nil {
		return badInput(err)
	}
	to, err := t.Version(cmp.Or(c.To, t.Latest().Number))
	if err != nil {
		return badInput(err)
	}
	if c.From == 0 && to.Number == 1 {
		return badInput(fmt.Errorf("%s has nothing before version 1; see: lanternist schemas show %s", t.Name, t.Name))
	}
	from, err := t.Version(cmp.Or(c.From, to.Number-1))
	if err != nil {
		return badInput(err)
	}
	d := typeDiff{Changes: contracts.Diff(from, to), Readings: []*contracts.Reading{t.Read(from.Number, to.Number), t.Read(to.Number, from.Number)}}
	if c.JSON {
		return output.JSON(a.stdout, d)
	}
	for _, change := range d.Changes {
		fmt.Fprintln(a.stdout, change)
	}
	if len(d.Changes) == 0 {
		fmt.Fprintln(a.stdout, "Both say the same of data.")
	}
	fmt.Fprintln(a.stdout)
	for _, r := range d.Readings {
		fmt.Fprintln(a.stdout, r)
	}
	return nil
}
