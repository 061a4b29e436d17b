package check

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/processes"
	"github.com/lanternist/lanternist/daemon/stores"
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

func deployedProcesses(ctx context.Context, cfg *config.Config, asked *daemonQuery) (deployed processes.Deployed, err error) {
	running, err := asked.deployment(ctx, cfg)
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
	deployed, err = daemon.StoredProcesses(ctx, store.Control)
	return deployed, errors.Join(err, store.Close())
}
