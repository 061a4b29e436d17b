package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/journal/archive"
	"github.com/lanternist/lanternist/store/journal/segments"
)

type journalRestoreCmd struct {
	configFlag
	Journal string `help:"Identity of the journal. Default: the only one that the archive has." placeholder:"ID"`
	All     bool   `help:"Restore every batch. Default: the newest ones, as many as journal.retention.size allows; older ones are read from the archive."`
	JSON    bool   `help:"Print the outcome as JSON."`
}

// restoredJournal is the outcome as --json prints it.
type restoredJournal struct {
	Journal string `json:"journal"`
	First   uint64 `json:"first_batch"`
	Last    uint64 `json:"last_batch"`
	Bytes   uint64 `json:"bytes"`
	Schemas int    `json:"schemas"` // that were missing
}

// Run verifies the archive and fills an empty journal from it.
func (c *journalRestoreCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	if cfg.Archive == nil {
		return stores.ErrNoArchive
	}
	outcome, err := c.restore(a, cfg)
	if err != nil {
		return err
	}
	if c.JSON {
		return output.JSON(a.stdout, outcome)
	}
	_, err = fmt.Fprintf(a.stdout, "journal %s restored: batches %s to %s (%s); %s missing\n",
		outcome.Journal, output.Thousands(outcome.First), output.Thousands(outcome.Last), output.Bytes(int64(outcome.Bytes)), output.Count(outcome.Schemas, "table definition was", "table definitions were"))
	return err
}

func (c *journalRestoreCmd) restore(a *app, cfg *config.Config) (out restoredJournal, err error) {
	if err := c.mustBeEmpty(a.ctx, cfg); err != nil {
		return out, err
	}
	id, err := stores.ArchivedID(a.ctx, cfg, c.Journal)
	if err != nil {
		return out, err
	}
	out.Journal = id.String()
	stored, store, err := stores.OpenArchive(a.ctx, cfg, id)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	if err := c.verify(a, stored); err != nil {
		return out, err
	}
	if out.Schemas, err = restoreSchemas(a.ctx, cfg, stored); err != nil {
		return out, err
	}
	bar := a.newProgress("restore journal", "bytes")
	defer bar.Finish()
	restored, err := c.fill(a.ctx, cfg, stored, bar)
	out.First, out.Last, out.Bytes = restored.First, restored.Last, restored.Bytes
	return out, err
}

// mustBeEmpty refuses a journal that has batches.
func (c *journalRestoreCmd) mustBeEmpty(ctx context.Context, cfg *config.Config) error {
	entries, err := stores.ViewLog(ctx, cfg)
	if err != nil || entries == nil {
		return err
	}
	id, found, err := stores.JournalID(ctx, entries)
	err = errors.Join(err, entries.Close())
	if err != nil || !found {
		return err
	}
	return badInput(fmt.Errorf("%s is not empty: it has journal %s; move it away first", stores.JournalPlace(cfg), id))
}

// verify refuses an archive that is damaged.
func (c *journalRestoreCmd) verify(a *app, stored *archive.Archive) error {
	bar := a.newProgress("verify archive", "bytes")
	v, err := stored.Verify(a.ctx, nil, bar.Set)
	bar.Finish()
	if err != nil {
		return err
	}
	for _, d := range v.Damage {
		fmt.Fprintln(a.stderr, d.Error())
	}
	if len(v.Damage) > 0 {
		return &exitError{exitDifferent, errors.New("the archive is damaged, see above; nothing was restored")}
	}
	return nil
}

// restoreSchemas restores the table definitions that are missing in the control store.
func restoreSchemas(ctx context.Context, cfg *config.Config, stored *archive.Archive) (missing int, err error) {
	list, err := stored.Schemas(ctx)
	if err != nil {
		return 0, err
	}
	s, err := stores.Open(ctx, cfg, stores.Options{Parts: stores.Registry, Create: true})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	return s.Registry.Restore(ctx, list)
}

// fill writes the journal. A local journal's folder appears only when it is complete.
func (c *journalRestoreCmd) fill(ctx context.Context, cfg *config.Config, stored *archive.Archive, bar *output.Progress) (r archive.Restored, err error) {
	bytes := uint64(cfg.Journal.Retention.Size)
	if c.All {
		bytes = 0
	}
	if !cfg.Journal.URL.IsZero() {
		entries, err := stores.OpenLog(ctx, cfg)
		if err != nil {
			return r, err
		}
		r, err = stored.Restore(ctx, entries, bytes, bar.Set)
		return r, errors.Join(err, entries.Close())
	}
	dir := cfg.Path(cfg.Journal.Dir)
	half := dir + ".restoring"
	if err := os.RemoveAll(half); err != nil { // of an earlier attempt
		return r, fmt.Errorf("restore journal: %w", err)
	}
	entries, err := segments.Open(half, segments.Config{}, daemon.Quiet)
	if err != nil {
		return r, err
	}
	r, err = stored.Restore(ctx, entries, bytes, bar.Set)
	if err := errors.Join(err, entries.Close()); err != nil {
		return r, err
	}
	// Remove can delete an empty folder, but not one that contains a journal.
	if err := os.Remove(dir); err != nil && !errors.Is(err, os.ErrNotExist) {
		return r, fmt.Errorf("restore journal: %w; move that folder away, and run the command again", err)
	}
	if err := os.Rename(half, dir); err != nil {
		return r, fmt.Errorf("restore journal: %w", err)
	}
	return r, nil
}
