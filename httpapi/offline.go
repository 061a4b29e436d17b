package httpapi

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/deadletter"
)

// Offline has the parts that a command has opened while no daemon runs. The command may call only the routes of the
// parts that are set.
type Offline struct {
	Letters *deadletter.Store
}

// Serve calls use with a handler that has the daemon's routes for the parts. The handler checks no credential, so it
// must not be given a port. When use returns, Serve ends the jobs that still run, and waits for them.
func (o Offline) Serve(cfg route.Config, log *slog.Logger, use func(http.Handler) error) error {
	cfg = cfg.WithDefaults()
	jobs, views, ending := newJobs(log), &reads.Views{}, context.Background()
	defer jobs.stop()
	letters := &letterRoutes{cfg: &cfg, ending: ending, jobs: jobs, letters: o.Letters, log: log, views: views}
	mux := http.NewServeMux()
	api := route.NewAPI(mux, &cfg, reads.WriteJSON)
	for _, register := range []func(huma.API){
		letters.registerLetters, letters.registerLetterWork,
	} {
		register(api)
	}
	return use(mux)
}
