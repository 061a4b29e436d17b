package past

import (
	"context"
	"errors"
	"log/slog"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/views"
)

// Freeze makes a copy of a configured view as it was at a moment.
func (p *Past) Freeze(ctx context.Context, now *views.View, moment asof.Moment, into string, progress func(asof.Progress)) (*asof.View, error) {
	plan, err := p.Views.Plan(ctx, now, moment, into)
	switch {
	case errors.Is(err, asof.ErrName), errors.Is(err, asof.ErrFuture):
		return nil, diag.BadInput(err)
	case err != nil:
		return nil, err
	}
	return p.Views.Make(ctx, plan, progress)
}

// DropAsOf removes a view as of a moment while no daemon runs. It opens only the stores that it needs, so it also works
// when a declared view has the same name.
func DropAsOf(ctx context.Context, cfg *config.Config, log *slog.Logger, name string) (err error) {
	open, err := stores.Open(ctx, cfg, stores.Options{Parts: stores.Registry | stores.Sinks, Log: log})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, open.Close()) }()
	if err := open.Migrate(ctx); err != nil {
		return err
	}
	d := &kind.Host{Stores: open, Config: cfg, Logger: log}
	s := asof.New(asofConfig(d), asof.Parts{Control: d.Control, Schemas: d.Registry, Letters: d.Letters, Stores: frozenStores(&d.Sinks)}, d.Logger)
	if err = s.Drop(ctx, name, nil); errors.Is(err, asof.ErrUnknown) {
		return diag.BadInput(err)
	}
	return err
}
