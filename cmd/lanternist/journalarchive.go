package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
)

type journalArchiveCmd struct {
	configFlag
	JSON bool `help:"Print the outcome as JSON."`
}

// Run archives everything up to the journal's end. Without a running daemon, this process archives.
func (c *journalArchiveCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	if cfg.Archive == nil {
		return stores.ErrNoArchive
	}
	client, err := remote.NewClient(cfg)
	if err != nil {
		return badInput(err)
	}
	var status wire.ArchiveStatus
	err = a.withAPI(cfg, client, daemon.Offline.Archive, func(ctx context.Context, client *remote.Client) (err error) {
		status, err = c.ask(ctx, client, a.newProgress("archive journal", "batches"))
		return err
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return output.JSON(a.stdout, status)
	}
	_, err = fmt.Fprintf(a.stdout, "archived up to batch %s: %s, %s\n", output.Thousands(status.LastBatch), output.Count(status.Files, "file", "files"), output.Bytes(status.Bytes))
	return err
}

// archiveFailures is the number of failures in a row after which the command stops waiting.
const archiveFailures = 5

// ask makes the daemon archive, and waits for it.
func (c *journalArchiveCmd) ask(ctx context.Context, client *remote.Client, bar *output.Progress) (status wire.ArchiveStatus, err error) {
	defer bar.Finish()
	const path = "/v1/journal/archive"
	if err := client.Post(ctx, path, &status); err != nil {
		return status, err
	}
	wanted, from := status.Wanted, status.LastBatch
	for status.LastBatch < wanted {
		bar.Set(int64(status.LastBatch-from), int64(wanted-from))
		if status.Failures >= archiveFailures {
			return status, &unfinishedError{errors.New("not archived: " + status.Error), "the daemon goes on trying"}
		}
		if err := poll(ctx, client, path, &status, "the daemon goes on"); err != nil {
			return status, err
		}
	}
	return status, nil
}
