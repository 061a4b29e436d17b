package reads

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// Source is what the API needs of a *cdc.Reader.
type Source interface {
	// RequestKeepalive asks the source where its log ends now. It is cheap to call often.
	RequestKeepalive()
	Stats() cdc.Stats
}

// Parts are the components that reads use. Those without a comment are as in httpapi.Parts.
type Parts struct {
	Source       Source
	Journal      *journal.Journal
	Mirror       *mirror.Mirror
	Letters      *deadletter.Store
	History      *history.Service
	Folds        *folds.Set
	Comparison   func(view string) (verify.Comparison, error)
	Claims       rules.ClaimsFinder
	Ages         *Ages
	Confirmer    Confirmer
	RunConfirmer func(context.Context)

	Personal  func(*row.Schema) []string          // returns the columns of a table that have personal data
	IsSecret  func(*row.Schema, *row.Column) bool // see httpapi.Parts
	Streams   func() []Replayer                   // returns the projectors of events; may be nil
	SourceLag func() float64                      // see httpapi.Server.SourceLag; nil without a source
	Outage    func() *wire.Outage                 // returns the present outage of the source, or nil; may be nil
	Holders   Holders                             // nil without a cluster
	Limiter   *access.Limiter                     // that of the gate, so that a caller has one rate with and without tickets
	Ending    context.Context                     // ends when the server begins to stop, which ends all waits
	Started   time.Time                           // when the server was made
}

// Service answers the reads of one server. It is safe for concurrent use.
type Service struct {
	cfg   *route.Config
	log   *slog.Logger
	parts Parts

	views       *Views
	follower    *transactions
	wait        *waiter
	mirrorReads *mirrorReader
	documents   *documentRoutes
	liveQueries *liveRoutes
}

// New returns a service without views. cfg must have its defaults. It does no I/O.
func New(cfg *route.Config, parts Parts, log *slog.Logger) *Service {
	s := &Service{cfg: cfg, log: log, parts: parts, follower: newTransactions(parts.Journal, cfg.RenewableSourceURL.Or(cfg.SourceURL), log)}
	s.wait = &waiter{
		cfg: cfg, log: log, source: parts.Source, transactions: s.follower, places: make(chan struct{}, cfg.MaxWaiters),
		waited: newWaitMetric(), ending: parts.Ending, started: parts.Started, mirror: parts.Mirror, confirmer: parts.Confirmer,
	}
	s.views = &Views{
		streams: parts.Streams, cfg: cfg, mirror: parts.Mirror, log: log, ending: parts.Ending, sourceLag: parts.SourceLag,
		clock: &sourceClock{wait: s.wait, logEnd: func(ctx context.Context) (pglogrepl.LSN, error) { return logEnd(ctx, cfg) }},
	}
	if parts.Holders != nil {
		s.views.node, s.views.elsewhere = parts.Holders, parts.Holders.View
	}
	if parts.Ages != nil && parts.Journal != nil {
		s.views.clock.inherit(parts.Ages, parts.Journal.Identity())
	}
	if parts.Claims != nil {
		s.views.claims, s.views.wait = rules.NewClaimsStore(parts.Mirror, parts.Journal, parts.Claims, log), s.wait
	}
	s.mirrorReads = &mirrorReader{
		cfg: cfg, log: log, mirror: parts.Mirror, wait: s.wait, sinkReads: newSinkReads(log),
		slots: make(chan struct{}, cfg.MaxComposing), attempts: newAttemptsMetric(),
	}
	s.documents = &documentRoutes{
		cfg: cfg, ending: parts.Ending, history: parts.History, letters: parts.Letters, log: log, mirror: s.mirrorReads, views: s.views, wait: s.wait,
	}
	s.liveQueries = newLiveRoutes(s)
	return s
}

// Register adds the routes of all reads to an API. Call it once.
func (s *Service) Register(api huma.API) {
	p := &s.parts
	s.registerViews(api)
	s.documents.registerDocuments(api)
	s.documents.registerSync(api)
	(&searchRoutes{cfg: s.cfg, journal: p.Journal, log: s.log, views: s.views, wait: s.wait}).registerSearch(api)
	s.liveQueries.register(api)
	s.documents.registerHistory(api)
	(&storedRoutes{
		cfg: s.cfg, comparison: p.Comparison, ending: p.Ending, letters: p.Letters, lists: make(chan struct{}, maxIDLists), log: s.log, views: s.views, wait: s.wait,
	}).register(api)
	(&sourceRoutes{cfg: s.cfg, letters: p.Letters, log: s.log, mirror: p.Mirror, personal: p.Personal, isSecret: p.IsSecret, views: s.views}).register(api)
	(&foldRoutes{cfg: s.cfg, folds: p.Folds, log: s.log, outage: p.Outage, reads: make(chan struct{}, maxFoldReads), wait: s.wait}).register(api)
	s.views.registerWhoami(api)
}

// Views returns the views that are served.
func (s *Service) Views() *Views { return s.views }

// SetPort sets the handler that answers clients. Shared connections send their queries to it. Call it before the first
// request.
func (s *Service) SetPort(port http.Handler) { s.liveQueries.port = port }

// Start starts the goroutines of the service in running. Call stop when no request is running, and then end ctx.
func (s *Service) Start(ctx context.Context, running *sync.WaitGroup) (stop func()) {
	confirming, stopConfirming := context.WithCancel(context.WithoutCancel(ctx)) // requests in flight need it
	head := s.parts.Journal.Head().Offset
	running.Go(func() { s.follower.run(ctx, head) })
	running.Go(func() { s.views.clock.run(ctx) })
	if s.views.claims != nil {
		running.Go(func() { s.views.claims.Run(ctx) })
	}
	if s.parts.RunConfirmer != nil {
		running.Go(func() { s.parts.RunConfirmer(confirming) })
	}
	return func() {
		stopConfirming()
		s.mirrorReads.sinkReads.stop()
		s.liveQueries.hubs.Close()
		s.liveQueries.detached.Wait()
	}
}
