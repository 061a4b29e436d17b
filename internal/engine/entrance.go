package engine

import (
	"context"
	"log/slog"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/cloud/pgconnect"
	"github.com/lanternist/lanternist/internal/engine/callers"
)

// startupAPI answers the API's requests while the daemon starts.
type startupAPI struct {
	*httpapi.Entrance
	log *slog.Logger
}

// listenForStartup listens on the API's port.
func listenForStartup(ctx context.Context, cfg *config.Config, log *slog.Logger, o Options) (*startupAPI, error) {
	e, err := httpapi.Enter(ctx, startupConfig(cfg, o.Version, o.access), log)
	if err != nil {
		return nil, err
	}
	return &startupAPI{e, log}, nil
}

// startupConfig returns the configuration of the API as far as it is known without the source.
func startupConfig(cfg *config.Config, version string, a *callers.Control) httpapi.Config {
	c := apiConfig(cfg, version, a)
	if source, err := pgconnect.Parse(cfg.Source.URL.Renewable()); err == nil {
		c.Deployment = "/" + source.Database + "/" + cfg.Source.Slot // the system identifier is known later
	}
	return c
}

// watch returns a context in which the start reports what it waits for.
func (e *startupAPI) watch(ctx context.Context) context.Context {
	return cdc.WithWaitReport(ctx, func(reason string) {
		e.Report(reason)
		if reason != "" {
			e.log.Warn("the replication slot is not created yet", "why", reason)
		}
	})
}
