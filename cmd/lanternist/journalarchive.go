package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/output"
	"github.com/lanternist/lanternist/internal/cli/remote"
	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/journal/archive"
	"github.com/lanternist/lanternist/schemas"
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
		return engine.ErrNoArchive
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
	_, err = fmt.Fprintf(a.stdout, "archived up to batch %s: %s files, %s\n", output.Thousands(status.LastBatch), output.Thousands(status.Files), output.Bytes(status.Bytes))
	return err
}

// archiveFailures is the number of failures in a row after which the command stops waiting.
const archiveFailures = 5

// ask makes the daemon archive, and waits for it.
func (c *journalArchiveCmd) ask(ctx context.Context, client *remote.Client, bar *output.Progress) (status httpapi.ArchiveStatus, err error) {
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
		select {
		case <-ctx.Done():
			return status, fmt.Errorf("%w; the daemon goes on", context.Cause(ctx))
		case <-time.After(pollEvery):
		}
		status = httpapi.ArchiveStatus{}
		if err := client.Get(ctx, path, nil, &status); err != nil {
			return status, err
		}
	}
	return status, nil
}

// alone archives while no daemon is running.
func (c *journalArchiveCmd) alone(ctx context.Context, cfg *config.Config, bar *output.Progress) (status httpapi.ArchiveStatus, err error) {
	closing := func(close func() error) { err = errors.Join(err, close()) }
	kv, err := engine.OpenStoredControl(ctx, cfg)
	if err != nil {
		return status, err
	}
	defer closing(kv.Close)
	registry, err := schemas.Open(ctx, kv)
	if err != nil {
		return status, err
	}
	sealing, err := stores.OpenSealing(ctx, cfg, kv, registry, nil)
	if err != nil {
		return status, err
	}
	defer closing(sealing.Close)
	entries, err := engine.OpenJournalLog(ctx, cfg, engine.Quiet)
	if err != nil {
		return status, err
	}
	if _, found, err := engine.JournalID(ctx, entries); err != nil || !found {
		return status, errors.Join(err, entries.Close(), badInput(errors.New("there is no journal yet")))
	}
	j, err := journal.Open(ctx, entries, sealing.Schemas, journal.Config{}, engine.Quiet)
	if err != nil {
		return status, errors.Join(err, entries.Close())
	}
	defer closing(j.Close)
	past, err := engine.OpenArchive(ctx, cfg, j, registry, version, engine.Quiet)
	if err != nil {
		return status, err
	}
	defer closing(past.Store.Close)
	return c.drain(ctx, past.Archiver, bar)
}

// drain runs an archiver until everything is archived.
func (c *journalArchiveCmd) drain(ctx context.Context, r *archive.Archiver, bar *output.Progress) (httpapi.ArchiveStatus, error) {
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
	stop(engine.ErrStop)
	if err := <-done; !errors.Is(err, engine.ErrStop) && failed == nil {
		failed = err
	}
	return httpapi.ArchiveStatusOf(r.Status()), failed
}
