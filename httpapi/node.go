package httpapi

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/wire"
)

// Node is what a Server needs of the node of a cluster that it runs on. The node owns the port, and sends each request
// to the Server that can answer it.
type Node interface {
	reads.Holders
	// Cluster returns the nodes and their duties. It does no I/O.
	Cluster() wire.ClusterStatus
	// NotReady returns the reasons why the node is not ready; see Server.NotReady.
	NotReady(forReads bool) []string
	// StepDown moves the leader's duty, and returns when the new leader answers. A refusal is a *RefusedError.
	StepDown(ctx context.Context, to string, adopt bool) (wire.Succession, error)
	// IsFromNode reports whether a node of the cluster has sent a request.
	IsFromNode(r *http.Request) bool
}

// Serves reports whether the server has a view and is not stopping. If view is "", it checks only the latter.
func (s *Server) Serves(view string) bool {
	return s.ending.Err() == nil && (view == "" || s.views.Own(view) != nil)
}

// NotReady returns the reasons why the server's views cannot be read or are not kept up to date. With forReads, one
// view that can be read is enough.
func (s *Server) NotReady(forReads bool) []string {
	if forReads {
		return s.notReadable()
	}
	return s.notReady(s.views.Statuses())
}

// Metrics returns Parts.Metrics.
func (s *Server) Metrics() prometheus.Gatherer { return s.parts.Metrics }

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
	var running sync.WaitGroup
	stopReads := s.reads.Start(ctx, &running)
	running.Go(func() { s.watch.run(ctx, s) })
	running.Go(func() { s.live.run(ctx) })
	return func() {
		stopReads()
		cancel()
		s.jobs.stop()
		running.Wait()
	}
}
