package daemon

import (
	"context"
	"log/slog"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/pgconnect"
)

// startupConfig returns the configuration of the API as far as it is known without the source.
func startupConfig(cfg *config.Config, o Options) route.Config {
	c := apiConfig(cfg, o.Version, o.access)
	if source, err := pgconnect.Parse(cfg.Source.URL.Renewable()); err == nil {
		c.Deployment = "/" + source.Database + "/" + cfg.Source.Slot // the system identifier is known later
	}
	return c
}

// reportWaits returns a context in which the start reports what it waits for.
func reportWaits(ctx context.Context, report func(reason string), log *slog.Logger) context.Context {
	return cdc.WithWaitReport(ctx, func(reason string) {
		report(reason)
		if reason != "" {
			log.Warn("the replication slot is not created yet", "why", reason)
		}
	})
}
