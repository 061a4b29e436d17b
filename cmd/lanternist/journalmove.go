package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/output"
)

type journalMoveCmd struct {
	configFlag
	From string `help:"The previous configuration file, which names the old place. Default: the folders data/journal and control.dir." placeholder:"FILE"`
	JSON bool   `help:"Print the outcome as JSON."`
}

// Run copies the journal and the control store to journal.url.
func (c *journalMoveCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	o := stores.MoveOptions{Log: a.logger(config.Log{Level: "warn"})}
	if c.From != "" {
		if o.From, err = config.Load(c.From); err != nil {
			return badInput(err)
		}
		if o.From.Journal.OnNATS() {
			if err := refuseActiveSlot(a.ctx, o.From); err != nil {
				return err
			}
		}
	}
	var bar *output.Progress
	finish := func() {
		if bar != nil {
			bar.Finish()
		}
		bar = nil
	}
	o.Progress = func(step string, done, total int64) {
		if total == 0 {
			finish()
			return
		}
		if bar == nil {
			bar = a.newProgress(step, "batches")
		}
		bar.Set(done, total)
	}
	moved, err := stores.Move(a.ctx, cfg, o)
	finish()
	if err != nil {
		return err
	}
	if c.JSON {
		return output.JSON(a.stdout, moved)
	}
	return printMoved(a, cfg, moved)
}

// refuseActiveSlot returns an error if a daemon reads the slot. A journal on NATS has no lock that would show it.
func refuseActiveSlot(ctx context.Context, cfg *config.Config) error {
	source, err := cdc.Look(ctx, capture.SourceConfig(cfg))
	if err != nil {
		return fmt.Errorf("check that no daemon reads the source: %w", err)
	}
	if source.Slot != nil && source.Slot.ActivePID != 0 {
		return errors.New("the daemon is running: replication slot " + cfg.Source.Slot + " is in use; stop it first")
	}
	return nil
}

func printMoved(a *app, cfg *config.Config, m stores.Moved) error {
	if m.Already {
		_, err := fmt.Fprintf(a.stdout, "journal %s was already moved from %s to %s\n", m.Journal, m.From, m.To)
		return err
	}
	fmt.Fprintf(a.stdout, "journal %s moved from %s to %s, and verified: batches %s to %s (%s), %s", m.Journal, m.From, m.To,
		output.Thousands(m.First), output.Thousands(m.Last), output.Bytes(m.Bytes), output.Count(m.Entries, "control entry", "control entries"))
	if m.Keys > 0 {
		fmt.Fprintf(a.stdout, ", %s", output.Count(m.Keys, "key", "keys"))
	}
	fmt.Fprintf(a.stdout, "\nNo daemon starts on the old copy any more. Erasures do not reach it, so delete it when the new one runs.\n")
	if limit := cfg.Journal.Retention.Size; m.Bytes > int64(limit) {
		fmt.Fprintf(a.stdout, "The journal is larger than journal.retention.size (%v), so the daemon will trim it.\n", limit)
	}
	_, err := fmt.Fprintf(a.stdout, "Start with: lanternist run --config %s\n", cfg.File)
	return err
}
