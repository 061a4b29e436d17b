package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/lanternist/lanternist/asof"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/schemas"
)

// MakeAsOf makes a copy of a view as it was at a moment. into is the name of the copy.
func (n *Daemon) MakeAsOf(ctx context.Context, view string, moment asof.Moment, into string, progress func(asof.Progress)) (*asof.View, error) {
	now := n.state.get().view(view).wanted
	if now == nil {
		return nil, badinput.Mark(fmt.Errorf("there is no view %q", view))
	}
	plan, err := n.host.past.service.Plan(ctx, now, moment, into)
	switch {
	case errors.Is(err, asof.ErrName), errors.Is(err, asof.ErrFuture):
		return nil, badinput.Mark(err)
	case err != nil:
		return nil, err
	}
	return n.host.past.service.Make(ctx, plan, progress)
}

// DropAsOf removes a view as of a moment while no daemon runs. It opens only the stores that it needs, so it also works
// when a declared view has the same name.
func DropAsOf(ctx context.Context, cfg *config.Config, log *slog.Logger, name string) (err error) {
	kv, err := OpenStoredControl(ctx, cfg)
	if err != nil {
		return err
	}
	d := &host{Stores: &stores.Stores{Control: kv}, cfg: cfg, log: log}
	d.OnClose(kv.Close)
	defer func() { err = errors.Join(err, d.Close()) }()
	if d.Registry, err = schemas.Open(ctx, kv); err != nil {
		return err
	}
	if d.Letters, err = deadletter.Open(ctx, kv); err != nil {
		return err
	}
	d.OnClose(d.Sinks.Close)
	if err := d.Sinks.Open(cfg, log); err != nil {
		return badinput.Mark(err)
	}
	s := asof.New(d.asofConfig(), asof.Parts{Control: kv, Schemas: d.Registry, Letters: d.Letters, Stores: d.frozenStores}, d.log)
	if err := s.Drop(ctx, name, nil); errors.Is(err, asof.ErrUnknown) {
		return badinput.Mark(err)
	} else if err != nil {
		return err
	}
	return nil
}
