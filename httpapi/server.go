package httpapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/mirror/copies"
)

// Parts are the components that the API uses. They are required unless their comment says otherwise.
type Parts struct {
	Views   []*reads.View
	Source  reads.Source
	Journal *journal.Journal
	Mirror  *mirror.Mirror
	Letters *deadletter.Store
	// Load returns the progress of the first load. It may be nil.
	Load func() wire.LoadStatus
	// Lobby has the port, in place of Config.Listener. It may be nil.
	Lobby *Lobby
	// Outages may be nil.
	Outages Outages
	// Recoveries returns the last recoveries, the newest first. It does not block, and may be nil.
	Recoveries func() []wire.Recovery
	// Warnings returns Status.Warnings. It may be nil.
	Warnings func() []string
	// Translator makes envelopes of the journal's events.
	Translator *envelopes.Translator
	// Consumers are the configured consumers of events. Optional.
	Consumers *consumers.Set
	// Metrics is the registry that /metrics shows. The API adds its own metrics.
	Metrics *prometheus.Registry
	// Archive archives the journal; nil if there is no archive.
	Archive Archiver
	// Streams are projectors of events. Their status can be read, and they can be replayed. Optional.
	Streams []reads.Replayer
	// Audit is the index that keeps events for searches. Optional.
	Audit *Audit
	// Verify compares documents. Optional: without it, requests to compare are answered 501.
	Verify Verify
	// Comparison returns a view with its sinks, for callers that compare them with a query. Optional, as Verify is.
	Comparison func(view string) (verify.Comparison, error)
	// AsOf makes views as of moments. Optional, as Verify is.
	AsOf *asof.Service
	// Erasures erases subjects. Optional.
	Erasures *erasure.Service
	// History returns documents as of earlier moments. Optional, as Verify is.
	History *history.Service
	// Checkpoints makes copies of the mirror. Optional, as Verify is.
	Checkpoints *copies.Keeper
	// Alert sends notices of dead letters; nil if no webhook is configured.
	Alert *deadletter.Alert
	// Changes applies a changed configuration. Optional: without it, requests for that are answered 501.
	Changes Changes
	// Sinks returns the state that the projectors of each sink share. Optional.
	Sinks func() []projectors.SinkStatus
	// Disks returns the stores that wait for their disk. Optional.
	Disks func() []disk.Waiting
	// Slot returns what the source keeps for the daemon's slot; nil while that is not known. Optional.
	Slot func() *wire.SlotStatus
	// Schemas knows the captured tables' definitions. Optional: without it, requests for them are answered 501.
	Schemas Schemas
	// EventStore is what events are appended to. Optional: without it, requests for streams are answered 501.
	EventStore *eventstore.Store
	// Folds computes the rows of folds. Optional, as Verify is.
	Folds *folds.Set
	// Objects returns the projectors, queues and senders that can change while the server runs. It is called for each
	// request that needs them, and must not block. The projectors follow Streams. Optional.
	Objects func() Objects
	// Processes reads and controls the instances of processes. Optional.
	Processes Processes
	// Locks takes and releases semantic locks. Optional.
	Locks Locks
	// Designer previews and saves definitions of views. Optional, as Verify is.
	Designer Designer
	// Events returns how many events were journaled since the start. Optional.
	Events func() uint64
	// Personal returns the columns of a table that have personal data. Optional.
	Personal func(*row.Schema) []string
	// IsSecret reports whether a column is stored, and must not be shown. Optional.
	IsSecret func(*row.Schema, *row.Column) bool
	// Ages has the ages of positions from earlier servers of the process, for Config.MaxStaleness. Optional.
	Ages *reads.Ages
	// Node is set in a cluster. Run then opens no port, and Handler does not check the client. Optional.
	Node Node
	// Confirmer finds the migrations before a token. Default: Node, if that is one. Without one, positions are trusted.
	Confirmer reads.Confirmer
	// RunConfirmer runs while the server answers requests. Optional.
	RunConfirmer func(context.Context)
	// Claims finds the views that claims_from names. Optional: without it, callers with such claims get 503.
	Claims rules.ClaimsFinder
	// WithheldClaims returns Status.WithheldClaims. It may be nil.
	WithheldClaims func() []string
	// Preparation returns Status.Preparation. It may be nil.
	Preparation func() *wire.Preparation
}

// Server is the API.
type Server struct {
	cfg     *route.Config
	parts   Parts // without Views, which change
	views   *reads.Views
	source  reads.Source
	journal *journal.Journal
	mirror  *mirror.Mirror
	letters *deadletter.Store
	log     *slog.Logger

	consumers    *consumers.Set
	objects      func() Objects
	eventStreams chan struct{} // has an element for each open stream

	reads     *reads.Service
	gate      *route.Gate     // on a node, the Port has the gate in use
	ending    context.Context // ends when the server begins to stop, which ends all waits
	end       context.CancelFunc
	jobs      *jobs
	watch     watch
	live      *statusFeed
	personal  func(*row.Schema) []string
	isSecret  func(*row.Schema, *row.Column) bool
	changes   *changeRoutes
	node      Node          // nil without a cluster
	handlers  *handlerGroup // only on a node
	handler   http.Handler
	strangers route.Strangers
	started   time.Time
	address   atomic.Pointer[net.Addr]
}

// New makes the API. It does no I/O.
func New(cfg route.Config, parts Parts, log *slog.Logger) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = cfg.WithDefaults()
	s := &Server{
		cfg: &cfg, parts: parts, source: parts.Source, journal: parts.Journal, mirror: parts.Mirror, letters: parts.Letters,
		consumers: parts.Consumers, node: parts.Node, objects: parts.allObjects(), log: log, gate: route.NewGate(&cfg, log, nil),
		eventStreams: make(chan struct{}, cfg.MaxStreams), jobs: newJobs(log), watch: watch{seen: map[jobName]*watched{}},
		started: time.Now(), strangers: route.Strangers{Idle: route.StrangerIdleTimeout},
	}
	s.parts.Views = nil
	if s.node != nil {
		s.handlers = newHandlerGroup(context.Background())
	}
	s.changes = &changeRoutes{changes: parts.Changes, jobs: s.jobs, log: log}
	if s.consumers == nil {
		s.consumers = &consumers.Set{}
	}
	s.ending, s.end = context.WithCancel(context.Background())
	s.live = newStatusFeed(s, parts.Events)
	if s.personal = parts.Personal; s.personal == nil {
		s.personal = func(*row.Schema) []string { return nil }
	}
	if s.isSecret = parts.IsSecret; s.isSecret == nil {
		s.isSecret = func(*row.Schema, *row.Column) bool { return false }
	}
	s.reads = reads.New(s.cfg, s.readParts(&parts), log)
	s.views = s.reads.Views()
	for _, v := range parts.Views {
		if err := s.PutView(v); err != nil {
			return nil, err
		}
	}
	if err := s.registerMetrics(parts.Metrics); err != nil {
		return nil, err
	}
	var err error
	if s.handler, err = s.routes(&parts); err != nil {
		return nil, err
	}
	return s, nil
}

// readParts returns the components that reads use.
func (s *Server) readParts(parts *Parts) reads.Parts {
	p := reads.Parts{
		Source: parts.Source, Journal: parts.Journal, Mirror: parts.Mirror, Letters: parts.Letters, History: parts.History, Folds: parts.Folds,
		Comparison: parts.Comparison, Claims: parts.Claims, Ages: parts.Ages, Holders: parts.Node, Confirmer: parts.Confirmer,
		RunConfirmer: parts.RunConfirmer, Personal: s.personal, IsSecret: s.isSecret, Ending: s.ending, Started: s.started, Limiter: s.gate.Limiter(),
		Streams: func() []reads.Replayer { return s.objects().Streams },
	}
	if p.Confirmer == nil {
		p.Confirmer, _ = parts.Node.(reads.Confirmer)
	}
	if parts.Source != nil {
		p.SourceLag = s.SourceLag
	}
	if parts.Outages != nil {
		p.Outage = parts.Outages.Outage
	}
	return p
}

// Reads returns the part of the server that answers reads.
func (s *Server) Reads() *reads.Service { return s.reads }

// PutView serves a view from now on. It replaces a view of the same name.
func (s *Server) PutView(v *reads.View) error { return s.views.Put(v) }

// DropView stops serving a view. Requests that already have the view are still answered.
func (s *Server) DropView(name string) { s.views.Drop(name) }

// Handler returns the API's handler, for use in the caller's own HTTP server. Run is still needed: it stops the jobs,
// and reads transactions from the journal so that requests need not ask the source.
func (s *Server) Handler() http.Handler { return s.handler }

// Address returns the address that the server listens on; nil before it does.
func (s *Server) Address() net.Addr {
	if address := s.address.Load(); address != nil {
		return *address
	}
	return nil
}

// Run listens and answers until ctx is done, whose cause it returns, or until it cannot listen. Requests in flight have
// Config.StopTimeout to finish. Then their contexts end, and Run waits for their handlers, so that the caller may close
// the stores. Jobs that were started here end: a rebuild leaves the live generation as it was.
func (s *Server) Run(ctx context.Context) error {
	if s.node != nil {
		return s.runOnNode(ctx)
	}
	if s.parts.Lobby != nil {
		return s.parts.Lobby.run(ctx, s)
	}
	listener, err := s.cfg.OpenListener(ctx, s.log)
	if err != nil {
		return err
	}
	address := listener.Addr()
	s.address.Store(&address)
	handlers := newHandlerGroup(context.WithoutCancel(ctx))
	server := route.NewHTTPServer(handlers.ctx, s.cfg, &s.strangers, s.log)
	server.Handler = handlers.track(s.handler)
	stopBackground := s.startBackground(ctx)
	defer stopBackground()
	defer handlers.stop()

	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	s.log.Info("listening", "url", s.URL())
	select {
	case err := <-failed:
		return fmt.Errorf("serve http on %s: %w", s.cfg.Listen, errors.Join(err, server.Close()))
	case <-ctx.Done():
	}
	s.Drain()
	if err := shutdown(server, s.cfg.StopTimeout, s.log); err != nil {
		return fmt.Errorf("stop http server: %w", err)
	}
	if err := <-failed; !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve http: %w", err)
	}
	return context.Cause(ctx)
}

// Drain ends the waits of requests for a token or for events, because nothing new will come. These requests are
// answered at once; others continue. It may be called before the context of Run ends.
func (s *Server) Drain() { s.end() }

// shutdown waits for requests in flight, and ends them after a timeout.
func shutdown(server *http.Server, timeout time.Duration, log *slog.Logger) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	err := server.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		log.Warn("requests cut off", "after", timeout)
		err = server.Close()
	}
	return err
}

// URL returns the URL of the API, once it listens.
func (s *Server) URL() string {
	scheme, host := "http", s.cfg.Listen
	if s.cfg.TLSCert != "" {
		scheme = "https"
	}
	if a := s.Address(); a != nil {
		host = a.String()
	}
	return scheme + "://" + host
}
