package check

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/cli/remote"
	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/internal/engine/kind"
	"github.com/lanternist/lanternist/internal/engine/processes"
	"github.com/lanternist/lanternist/internal/engine/stores"
)

// checkProcessChanges compares the processes with those of the running daemon, or with those that the last one has left.
func checkProcessChanges(ctx context.Context, cfg *config.Config, daemon *daemonQuery) []kind.Problem {
	if cfg.Events.Store.URL.IsZero() {
		return nil
	}
	deployed, err := deployedProcesses(ctx, cfg, daemon)
	if err != nil {
		return nil // the plan reports that what is deployed is not known
	}
	return processes.CheckChanges(ctx, cfg, deployed)
}

func deployedProcesses(ctx context.Context, cfg *config.Config, daemon *daemonQuery) (deployed processes.Deployed, err error) {
	running, err := daemon.deployment(ctx, cfg)
	if !errors.Is(err, remote.ErrNoDaemon) {
		return processes.Among(running.Objects), err
	}
	if !stores.Exist(cfg) {
		return deployed, nil
	}
	store, err := stores.Open(ctx, cfg, stores.Options{})
	if err != nil {
		return deployed, err
	}
	deployed, err = engine.StoredProcesses(ctx, store.Control)
	return deployed, errors.Join(err, store.Close())
}
