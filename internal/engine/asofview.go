package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/lanternist/lanternist/asof"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/mirror/checkpoint"
)

// MakeAsOf makes a copy of a view as it was at a moment, while no daemon runs. It runs one in this process until the copy
// is made. into is the name of the copy.
func MakeAsOf(ctx context.Context, cfg *config.Config, log *slog.Logger, view string, moment asof.Moment, into string,
	progress func(asof.Progress),
) (status *httpapi.FrozenStatus, err error) {
	d, err := OpenDeployment(ctx, cfg, log, Options{})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	err = d.While(ctx, func(ctx context.Context, _ *Daemon) error {
		made, err := d.host.past.freeze(ctx, view, moment, into, progress)
		if err == nil {
			shown := httpapi.FrozenStatusOf(made)
			status = &shown
		}
		return err
	})
	return status, err
}

// freeze makes a copy of a configured view as it was at a moment.
func (p *past) freeze(ctx context.Context, view string, moment asof.Moment, into string, progress func(asof.Progress)) (*asof.View, error) {
	now := p.state.get().view(view).wanted
	if now == nil {
		return nil, badinput.Mark(fmt.Errorf("there is no view %q", view))
	}
	plan, err := p.views.Plan(ctx, now, moment, into)
	switch {
	case errors.Is(err, asof.ErrName), errors.Is(err, asof.ErrFuture):
		return nil, badinput.Mark(err)
	case err != nil:
		return nil, err
	}
	return p.views.Make(ctx, plan, progress)
}

// WithCheckpoints calls do with the keeper of the mirror's copies in the archive, while no daemon runs.
func WithCheckpoints(ctx context.Context, cfg *config.Config, log *slog.Logger, do func(*checkpoint.Keeper) error) (err error) {
	d, err := OpenDeployment(ctx, cfg, log, Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	keeper := d.host.past.keeper
	if keeper == nil {
		return badinput.Mark(errors.New("no archive is configured, so mirror checkpoints have no place; add: archive: {url: file://data/archive}"))
	}
	return do(keeper)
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
	d := &host{Stores: open, cfg: cfg, log: log}
	s := asof.New(asofConfig(d), asof.Parts{Control: d.Control, Schemas: d.Registry, Letters: d.Letters, Stores: frozenStores(&d.Sinks)}, d.log)
	if err := s.Drop(ctx, name, nil); errors.Is(err, asof.ErrUnknown) {
		return badinput.Mark(err)
	} else if err != nil {
		return err
	}
	return nil
}
