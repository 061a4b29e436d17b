package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/store/mirror/copies"
)

// MakeAsOf makes a copy of a view as it was at a moment, while no daemon runs. It runs one in this process until the copy
// is made. into is the name of the copy.
func MakeAsOf(ctx context.Context, cfg *config.Config, log *slog.Logger, view string, moment asof.Moment, into string,
	progress func(asof.Progress),
) (status *wire.FrozenStatus, err error) {
	d, err := OpenDeployment(ctx, cfg, log, Options{})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	err = d.While(ctx, func(ctx context.Context, _ *Daemon) error {
		now := d.state.get().view(view).wanted
		if now == nil {
			return diag.BadInput(fmt.Errorf("there is no view %q", view))
		}
		made, err := d.host.past.Freeze(ctx, now, moment, into, progress)
		if err == nil {
			shown := wire.FrozenStatusOf(&made.Record)
			status = &shown
		}
		return err
	})
	return status, err
}

// WithCheckpoints calls do with the keeper of the mirror's copies in the archive, while no daemon runs.
func WithCheckpoints(ctx context.Context, cfg *config.Config, log *slog.Logger, do func(*copies.Keeper) error) (err error) {
	d, err := OpenDeployment(ctx, cfg, log, Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	keeper := d.host.past.Keeper
	if keeper == nil {
		return diag.BadInput(errors.New("no archive is configured, so mirror checkpoints have no place; add: archive: {url: file://data/archive}"))
	}
	return do(keeper)
}
