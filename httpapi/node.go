package httpapi

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/event"
)

// Node is what a Server needs of the node of a cluster that it runs on. The node owns the port, and sends each request
// to the Server that can answer it.
type Node interface {
	// Cluster returns the nodes and their duties. It does no I/O.
	Cluster() ClusterStatus
	// NotReady returns the reasons why the node is not ready; see Server.NotReady.
	NotReady(forReads bool) []string
	// StepDown moves the leader's duty, and returns when the new leader answers. A refusal is a *RefusedError.
	StepDown(ctx context.Context, to string, adopt bool) (Succession, error)
	// Holder returns the name of the other node that runs a view. It returns "" if this node runs it, or none does.
	Holder(view string) string
	// View returns a view that is read from its sinks, or nil.
	View(name string) *View
	// AskHolders sends a GET to each other node that runs views. These answer only for themselves.
	AskHolders(ctx context.Context, path string) []Answer
	// IsFromNode reports whether a node of the cluster has sent a request.
	IsFromNode(r *http.Request) bool
	// Get answers a GET as if a client had sent it.
	Get(ctx context.Context, target string) Answer
}

// Answer is the answer of a node to another node.
type Answer struct {
	Node   string
	Views  []string // that the node runs
	Status int
	Header http.Header
	Body   []byte
	Err    error // set if the node has not answered
}

// Position is how far a generation of a view is.
type Position struct {
	Generation int
	Offset     event.Offset
	LSN        pglogrepl.LSN
	// Time is when the documents were known to reflect everything that the source had sent.
	Time time.Time
	// Current is like Time, for access.max_staleness. It is zero unless the holder has confirmed it since its start.
	Current time.Time
	// Withholds reports that the generation may have documents of a tenant whose schema is gone.
	Withholds bool
}

// Serves reports whether the server has a view and is not stopping. If view is "", it checks only the latter.
func (s *Server) Serves(view string) bool {
	return s.ending.Err() == nil && (view == "" || s.views.own(view) != nil)
}

// NotReady returns the reasons why the server's views cannot be read or are not kept up to date. With forReads, one
// view that can be read is enough.
func (s *Server) NotReady(forReads bool) []string {
	if forReads {
		return s.notReadable()
	}
	return s.notReady(s.views.statuses())
}

// Positions returns the position of each projector of a view, by its name.
func (s *Server) Positions() map[string]Position {
	all := map[string]Position{}
	for _, v := range s.views.all() {
		for _, p := range v.projectors() {
			status := p.Status()
			progress, _ := p.Watermark()
			pos := s.wait.position(p, readScope{}, progress)
			tenants, known := tenantsOf(p)
			all[status.Projector] = Position{
				Generation: status.Generation, Offset: pos.offset, LSN: pos.lsn, Time: pos.at,
				Current: readScope{}.currentAt(p, s.mirror, s.views.clock.currentAt(pos.lsn)), Withholds: !known || len(tenants.gone) > 0,
			}
		}
	}
	return all
}

// Metrics returns Parts.Metrics.
func (s *Server) Metrics() prometheus.Gatherer { return s.registry }

// runOnNode is Run for a server without a port of its own.
func (s *Server) runOnNode(ctx context.Context) error {
	stopBackground := s.startBackground(ctx)
	defer stopBackground()
	<-ctx.Done()
	s.finishRequests()
	return context.Cause(ctx)
}

// finishRequests waits for the requests that a Port or a Lobby has passed on, at most for Config.StopTimeout.
func (s *Server) finishRequests() {
	s.Drain()
	cutOff := time.AfterFunc(s.cfg.StopTimeout, func() {
		s.log.Warn("requests cut off", "after", s.cfg.StopTimeout)
		s.handlers.cancel()
	})
	defer cutOff.Stop()
	s.handlers.wait()
	s.handlers.cancel()
}

// startBackground starts the goroutines of the server. stop ends them and the jobs. No request may be running then.
func (s *Server) startBackground(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	confirming, stopConfirming := context.WithCancel(context.WithoutCancel(ctx)) // requests in flight need it
	var running sync.WaitGroup
	head := s.journal.Head().Offset
	running.Go(func() { s.follower.run(ctx, head) })
	running.Go(func() { s.watch.run(ctx, s) })
	running.Go(func() { s.live.run(ctx) })
	running.Go(func() { s.views.clock.run(ctx) })
	if s.views.claims != nil {
		running.Go(func() { s.views.claims.Run(ctx) })
	}
	if s.runConfirmer != nil {
		running.Go(func() { s.runConfirmer(confirming) })
	}
	return func() {
		stopConfirming()
		s.mirrorReads.sinkReads.stop()
		s.liveQueries.hubs.Close()
		s.liveQueries.detached.Wait()
		cancel()
		s.jobs.stop()
		running.Wait()
	}
}
