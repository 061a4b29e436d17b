package httpapi

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror/copies"
)

// Offline has the parts that a command has opened while no daemon runs. The command may call only the routes of the
// parts that are set.
type Offline struct {
	Views       *reads.Views // nil stands for no views
	Letters     *deadletter.Store
	AsOf        *asof.Service
	Checkpoints *copies.Keeper
	Archive     Archiver

	// Events need all of these.
	Journal    *journal.Journal
	Translator *envelopes.Translator
	Consumers  *consumers.Set
	Catalog    Catalog
}

// Serve calls use with a handler that has the daemon's routes for the parts. The handler checks no credential, so it
// must not be given a port. When use returns, Serve ends the jobs that still run, and waits for them.
func (o Offline) Serve(cfg route.Config, log *slog.Logger, use func(http.Handler) error) error {
	cfg = cfg.WithDefaults()
	jobs, views, ending := newJobs(log), cmp.Or(o.Views, &reads.Views{}), context.Background()
	defer jobs.stop()
	letters := &letterRoutes{cfg: &cfg, ending: ending, jobs: jobs, letters: o.Letters, log: log, views: views}
	changed := &viewRoutes{jobs: jobs, views: views}
	events := &eventRoutes{cfg: &cfg, consumers: o.Consumers, ending: ending, journal: o.Journal, log: log, schemas: o.Catalog, translator: o.Translator}
	mux := http.NewServeMux()
	api := route.NewAPI(mux, &cfg, reads.WriteJSON)
	for _, register := range []func(huma.API){
		letters.registerLetters, letters.registerLetterWork,
		changed.registerRebuild, changed.registerRollback, changed.registerProjectors,
		(&asofRoutes{asof: o.AsOf, cfg: &cfg, jobs: jobs, log: log, views: views}).registerAsOf,
		(&checkpointRoutes{cfg: &cfg, jobs: jobs, keeper: o.Checkpoints, log: log}).registerCheckpoints,
		archiveRoutes{o.Archive}.register,
		events.registerEvents,
	} {
		register(api)
	}
	return use(mux)
}
