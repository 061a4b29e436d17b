package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net/http"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/route"
)

// Offline answers the requests of a command in the command's process, while no daemon runs. Each exported method opens
// only the stores that its routes need, calls Use, and closes them.
type Offline struct {
	Config *config.Config
	Log    *slog.Logger
	// Use sends requests to the handler. Its context also ends if a part that runs beside it fails.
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

// DiscardLetters serves the dead letters as their only writer.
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
