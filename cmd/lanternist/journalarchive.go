package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/journal/archive"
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
	bar := a.newProgress("archive journal", "batches")
	status, err := c.ask(a.ctx, client, bar)
	if errors.Is(err, remote.ErrNoDaemon) {
		status, err = c.alone(a.ctx, cfg, bar)
	}
	bar.Finish()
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
	const path = "/v1/journal/archive"
	if err := client.Post(ctx, path, &status); err != nil {
		return status, err
	}
	wanted, from := status.Wanted, status.LastBatch
	for status.LastBatch < wanted {
		bar.Set(int64(status.LastBatch-from), int64(wanted-from))
		if status.Failures >= archiveFailures {
			return status, fmt.Errorf("not archived: %s; the daemon goes on trying", status.Error)
		}
		if err := poll(ctx, client, path, &status, "the daemon goes on"); err != nil {
			return status, err
		}
	}
	return status, nil
}

// alone archives while no daemon is running.
func (c *journalArchiveCmd) alone(ctx context.Context, cfg *config.Config, bar *output.Progress) (status wire.ArchiveStatus, err error) {
	err = stores.With(ctx, cfg, stores.Journal, func(s *stores.Stores) (err error) {
		if err := s.Lock(ctx); err != nil {
			return err
		}
		if err := stores.CheckMove(ctx, cfg, s.Control); err != nil {
			return err
		}
		if err := s.OpenArchiver(ctx, version); err != nil {
			return err
		}
		status, err = c.drain(ctx, s.Archiving.Archiver, bar)
		return err
	})
	return status, err
}

// drain runs an archiver until everything is archived.
func (c *journalArchiveCmd) drain(ctx context.Context, r *archive.Archiver, bar *output.Progress) (wire.ArchiveStatus, error) {
	wanted := r.Request()
	from := r.Status().Last
	running, stop := context.WithCancelCause(ctx)
	done := make(chan error, 1)
	go func() { done <- r.Run(running) }()
	var failed error
	for failed == nil {
		s := r.Status()
		bar.Set(int64(s.Last-min(from, s.Last)), int64(wanted-min(from, wanted)))
		if s.Last >= wanted {
			break
		}
		if s.Failures >= archiveFailures {
			failed = fmt.Errorf("not archived: %s", s.Error)
			break
		}
		select {
		case <-ctx.Done():
			failed = context.Cause(ctx)
		case <-time.After(20 * time.Millisecond):
		}
	}
	stop(daemon.ErrStop)
	if err := <-done; !errors.Is(err, daemon.ErrStop) && failed == nil {
		failed = err
	}
	return wire.ArchiveStatusOf(r.Status()), failed
}
