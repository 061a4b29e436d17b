package daemon

import (
	"context"
	"errors"
	"log/slog"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi"
)

// ServeTemporary runs a daemon with a temporary slot until do returns. The stores must be empty, and cannot be used
// again. The context of do ends if the daemon fails.
func ServeTemporary(ctx context.Context, cfg *config.Config, log *slog.Logger, o Options, do func(context.Context, *Daemon) error) error {
	o.slot = &cdc.TemporarySlot{}
	defer o.slot.Close()
	d, err := OpenDeployment(ctx, cfg, log, o)
	if err != nil {
		return err
	}
	if err = d.While(ctx, do); errors.Is(err, ErrStuck) {
		return err
	}
	return errors.Join(err, d.closeUnlessStuck())
}

// API returns the daemon's server.
func (n *Daemon) API() *httpapi.Server { return n.api }
