package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/backoff"
)

// awaitFilesInterval is the pause between two dry runs. Each reads the catalog of the source.
const awaitFilesInterval = time.Second

// awaitFiles blocks until the daemon makes a plan from files that equal those of this command. It also waits after a
// refusal, whose cause may be outdated files of this daemon or of its leader.
func (c *applyCmd) awaitFiles(a *app, client *remote.Client) error {
	if c.AwaitFiles < 0 {
		return badInput(errors.New("--await-files needs a positive duration, such as 3m"))
	}
	cfg, err := c.load()
	if err != nil {
		return err
	}
	hash, err := shared.FilesHash(cfg)
	if err != nil {
		return badInput(err)
	}
	deadline, printed := time.Now().Add(c.AwaitFiles), ""
	for {
		planned, err := c.post(a, client, cfg.Cluster != nil, true)
		if err == nil && planned.Plan.Files != hash {
			err = fmt.Errorf("the daemon's files differ from %s, or from its views, folds or processes", c.File)
		}
		switch {
		case err == nil:
			return nil
		case time.Now().After(deadline):
			return fmt.Errorf("after %v: %w", c.AwaitFiles, err)
		case err.Error() != printed:
			printed = err.Error()
			fmt.Fprintln(a.stderr, "waiting:", printed)
		}
		if err := backoff.Sleep(a.ctx, awaitFilesInterval); err != nil {
			return err
		}
	}
}
