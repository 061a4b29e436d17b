package main

import (
	"fmt"

	"github.com/lanternist/lanternist/daemon/capture"
)

type sourcePrepareUpgradeCmd struct {
	configFlag
}

// Run moves the slot to the end of the source's log. It exits with 2 if that would skip a change.
func (c *sourcePrepareUpgradeCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	at, err := capture.PrepareUpgrade(a.ctx, cfg)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.stdout, "The journal has all changes, and slot %s is at the end of the WAL, %s.\n"+
		"Next: stop Postgres, and run pg_upgrade. If anything commits in this database before the stop, repeat this command.\n", cfg.Source.Slot, at)
	return nil
}
