package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/archive"
)

type journalVerifyCmd struct {
	configFlag
	Journal string `help:"Identity of the journal. Default: the one in the journal's directory or stream, else the only one that the archive has." placeholder:"ID"`
	JSON    bool   `help:"Print the outcome as JSON."`
}

// verifiedJournal is the outcome as --json prints it.
type verifiedJournal struct {
	Journal string          `json:"journal"`
	Files   int             `json:"files"`
	Batches uint64          `json:"batches"`
	Events  uint64          `json:"events"`
	Bytes   uint64          `json:"bytes"`
	First   uint64          `json:"first_batch"`
	Last    uint64          `json:"last_batch"`
	Damage  []journalDamage `json:"damage"`
}

type journalDamage struct {
	File  string `json:"file,omitempty"` // "" is the journal itself
	From  uint64 `json:"from_batch"`
	To    uint64 `json:"to_batch"`
	Error string `json:"error"`
}

// Run reads every byte of archive and journal. The daemon may be running.
func (c *journalVerifyCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	bar := a.newProgress("verify journal", "bytes")
	id, v, err := c.verify(a.ctx, cfg, bar)
	bar.Finish()
	if err != nil {
		return err
	}
	if err := c.print(a.stdout, id, &v); err != nil {
		return err
	}
	if len(v.Damage) > 0 {
		return &exitError{code: exitDifferent}
	}
	return nil
}

func (c *journalVerifyCmd) verify(ctx context.Context, cfg *config.Config, bar *output.Progress) (id journal.ID, v archive.Verified, err error) {
	entries, err := stores.ViewLog(ctx, cfg)
	if err != nil {
		return id, v, err
	}
	if entries != nil {
		defer func() { err = errors.Join(err, entries.Close()) }()
	}
	if id, err = c.journalToVerify(ctx, cfg, entries); err != nil {
		return id, v, err
	}
	stored, done, err := c.archive(ctx, cfg, id)
	if err != nil {
		return id, v, err
	}
	defer func() { err = errors.Join(err, done()) }()
	v, err = stored.Verify(ctx, entries, bar.Set)
	return id, v, err
}

// journalToVerify returns the id of the journal to verify.
func (c *journalVerifyCmd) journalToVerify(ctx context.Context, cfg *config.Config, entries journal.Log) (journal.ID, error) {
	if c.Journal == "" && entries != nil {
		id, found, err := stores.JournalID(ctx, entries)
		if err != nil || found {
			return id, err
		}
	}
	if cfg.Archive == nil {
		return journal.ID{}, badInput(errors.New("there is no journal yet, and the configuration has no archive"))
	}
	return stores.ArchivedID(ctx, cfg, c.Journal)
}

// archive returns the journal's archive, or an empty one if none is configured.
func (c *journalVerifyCmd) archive(ctx context.Context, cfg *config.Config, id journal.ID) (*archive.Archive, func() error, error) {
	if cfg.Archive != nil {
		stored, store, err := stores.OpenArchive(ctx, cfg, id)
		if err != nil {
			return nil, nil, err
		}
		return stored, store.Close, nil
	}
	empty := blob.NewMemory()
	none := archive.New(func(context.Context) (*blob.Bucket, error) { return empty, nil }, id, daemon.Quiet)
	return none, empty.Close, none.Load(ctx)
}

func (c *journalVerifyCmd) print(w io.Writer, id journal.ID, v *archive.Verified) error {
	if c.JSON {
		out := verifiedJournal{
			Journal: id.String(), Files: v.Files, Batches: v.Batches, Events: v.Events, Bytes: v.Bytes,
			First: v.First, Last: v.Last, Damage: []journalDamage{},
		}
		for _, d := range v.Damage {
			out.Damage = append(out.Damage, journalDamage{d.File, d.From, d.To, d.Err.Error()})
		}
		return output.JSON(w, out)
	}
	for _, d := range v.Damage {
		if _, err := fmt.Fprintln(w, d.Error()); err != nil {
			return err
		}
	}
	word := "every batch is as it was appended"
	if len(v.Damage) > 0 {
		word = "DAMAGED, see above; the rest is as it was appended"
	}
	_, err := fmt.Fprintf(w, "journal %s, batches %s to %s: %s with %s (%s) in %s and the journal: %s\n",
		id, output.Thousands(v.First), output.Thousands(v.Last), output.Count(v.Batches, "batch", "batches"),
		output.Count(v.Events, "event", "events"), output.Bytes(int64(v.Bytes)), output.Count(v.Files, "archive file", "archive files"), word)
	return err
}
