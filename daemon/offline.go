package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/past"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/control"
)

// Offline answers the requests of a command in the command's process, while no daemon runs. Each exported method opens
// only the stores that its routes need, calls Use, and closes them.
type Offline struct {
	Config  *config.Config
	Log     *slog.Logger
	Version string // of the program
	// Use sends requests to the handler. Offline cancels its context if the archiver or the daemon fails.
	Use func(context.Context, http.Handler) error
}

func (o Offline) serve(ctx context.Context, parts httpapi.Offline) error {
	cfg := route.Config{MaxWait: o.Config.HTTP.MaxWait.D(), ReadTimeout: o.Config.HTTP.ReadTimeout.D()}
	return parts.Serve(cfg, o.Log, func(h http.Handler) error { return o.Use(ctx, h) })
}

// ReadLetters serves the dead letters for reading.
func (o Offline) ReadLetters(ctx context.Context) error {
	return stores.With(ctx, o.Config, stores.Letters, func(s *stores.Stores) error {
		return o.serve(ctx, httpapi.Offline{Letters: s.Letters})
	})
}

// DiscardLetters serves the dead letters for discarding. No other process may write them meanwhile.
func (o Offline) DiscardLetters(ctx context.Context) error {
	if o.Config.Journal.OnNATS() && !stores.HasBackend(o.Config) {
		return errors.New("no daemon answers here, and one elsewhere may be using the same bucket; ask it, or start it: lanternist run")
	}
	return stores.With(ctx, o.Config, stores.ControlOnly, func(s *stores.Stores) error {
		if err := s.Migrate(ctx); err != nil {
			return err
		}
		return o.serve(ctx, httpapi.Offline{Letters: s.Letters})
	})
}

// ReadEvents serves the events in journal and archive.
func (o Offline) ReadEvents(ctx context.Context) error {
	return stores.With(ctx, o.Config, stores.Archive, func(s *stores.Stores) error {
		source, err := capture.StoredSource(ctx, s.Control)
		if err != nil {
			return err
		}
		parts := httpapi.Offline{Journal: s.Journal}
		if parts.Translator, err = events.NewTranslator(ctx, o.Config, source, s, s.Registry.Tables); err != nil {
			return err
		}
		if parts.Consumers, err = LoadConsumers(o.Config); err != nil {
			return err
		}
		if parts.Catalog, err = newStoredCatalog(ctx, o.Config, s); err != nil {
			return err
		}
		return o.serve(ctx, parts)
	})
}

// Archive runs the archiver, and serves it.
func (o Offline) Archive(ctx context.Context) error {
	return stores.With(ctx, o.Config, stores.Journal, func(s *stores.Stores) error {
		if err := s.Lock(ctx); err != nil {
			return err
		}
		if err := stores.CheckMove(ctx, o.Config, s.Control); err != nil {
			return err
		}
		if err := s.OpenArchiver(ctx, o.Version); err != nil {
			return err
		}
		g, ctx := errgroup.WithContext(ctx)
		g.Go(func() error { return s.Archiving.Archiver.Run(ctx) })
		g.Go(func() error { return cmp.Or(o.serve(ctx, httpapi.Offline{Archive: s.Archiving.Archiver}), ErrStop) })
		if err := g.Wait(); !errors.Is(err, ErrStop) {
			return err
		}
		return nil
	})
}

// Checkpoints serves the copies of the mirror.
func (o Offline) Checkpoints(ctx context.Context) error {
	return withDeployment(ctx, o.Config, o.Log, func(d *Deployment) error {
		return o.serve(ctx, httpapi.Offline{Checkpoints: d.host.past.Keeper})
	})
}

// DropAsOf serves the removal of views as of moments.
func (o Offline) DropAsOf(ctx context.Context) (err error) {
	s, err := stores.Open(ctx, o.Config, stores.Options{Parts: stores.Registry | stores.Sinks, Log: o.Log})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.Migrate(ctx); err != nil {
		return err
	}
	return o.serve(ctx, httpapi.Offline{AsOf: past.OpenForDrop(&kind.Host{Stores: s, Config: o.Config, Logger: o.Log})})
}

// MakeAsOf runs a daemon, and serves the creation of views as of moments. It does not wait for the sinks, so the views
// have the definitions of their files.
func (o Offline) MakeAsOf(ctx context.Context) error {
	if err := checkHasRun(ctx, o.Config); err != nil {
		return err
	}
	return withDeployment(ctx, o.Config, o.Log, func(d *Deployment) error {
		declared := &reads.Views{}
		for _, v := range (&servedViews{stores: d.Stores, state: d.state}).all() {
			if err := declared.Put(v); err != nil {
				return err
			}
		}
		return d.While(ctx, func(ctx context.Context, _ *Daemon) error {
			return o.serve(ctx, httpapi.Offline{Views: declared, AsOf: d.host.past.Views})
		})
	})
}

// Rebuild runs a daemon that rebuilds no view by itself, and serves rebuilds and rollbacks. All projectors run, so that
// the journal keeps what they need.
func (o Offline) Rebuild(ctx context.Context) error {
	if err := checkHasRun(ctx, o.Config); err != nil {
		return err
	}
	manual := *o.Config
	manual.Views.AutoRebuild = new(bool)
	return withDeployment(ctx, &manual, o.Log, func(d *Deployment) error {
		return d.While(ctx, func(ctx context.Context, n *Daemon) error {
			if err := n.WaitUntilRunning(ctx, nil); err != nil {
				return err
			}
			return o.serve(ctx, httpapi.Offline{Views: n.api.Reads().Views()})
		})
	})
}

// withDeployment opens a deployment, calls use, and closes it.
func withDeployment(ctx context.Context, cfg *config.Config, log *slog.Logger, use func(*Deployment) error) error {
	d, err := OpenDeployment(ctx, cfg, log, Options{})
	if err != nil {
		return err
	}
	return errors.Join(use(d), d.Close())
}

// checkHasRun returns an error if no daemon has ever read the source with this configuration. Otherwise the command
// would create a replication slot that nothing reads afterwards.
func checkHasRun(ctx context.Context, cfg *config.Config) error {
	if stores.AnyExist(cfg) { // a start that failed leaves empty folders
		report, err := capture.Examine(ctx, cfg)
		if errors.Is(err, control.ErrLocked) {
			return nil // the next function that opens the deployment reports it
		}
		if err != nil || report.Begun {
			return err
		}
	}
	return diag.BadInput(fmt.Errorf("nothing has run with %[1]s yet, so there is nothing to rebuild; start with: lanternist run --config %[1]s", cfg.File))
}
