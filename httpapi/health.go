package httpapi

import (
	"context"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
)

// The values of the parameter "for".
const (
	readyForReads    = "reads"    // for load balancers
	readyForTakeover = "takeover" // for rolling restarts
)

type readyInput struct {
	For string `query:"for" enum:"reads,takeover" doc:"reads: ask only whether the API can serve reads. One view that can be read is enough, even if it is not kept up to date. For load balancers. takeover: ask whether this node of a cluster can lead without loading tables. For rolling restarts."`
}

type healthBody struct {
	Status string `json:"status" doc:"ok, ready, starting, or waiting for a disk. While it waits, documents can be read, but no new changes arrive."`
	// Disks is usually absent.
	Disks []disk.Waiting `json:"disks,omitempty" doc:"Stores that wait for room on their disk, or for a file descriptor."`
}

// healthOf returns the status ok, or the stores that wait for their disk.
func healthOf(ctx context.Context, cfg *route.Config, waiting []disk.Waiting, ok string) *response[healthBody] {
	if len(waiting) > 0 {
		if !cfg.Allows(ctx, access.Monitor) {
			waiting = nil
		}
		return &response[healthBody]{Body: healthBody{Status: "waiting for a disk", Disks: waiting}}
	}
	return &response[healthBody]{Body: healthBody{Status: ok}}
}

func (s *Server) registerHealth(api huma.API) {
	health := route.Get("get-health", route.HealthPath, "operation", "Whether the process answers")
	huma.Register(api, health, func(ctx context.Context, _ *struct{}) (*response[healthBody], error) {
		return healthOf(ctx, s.cfg, s.disks(), "ok"), nil
	})
	ready := route.Get("get-readiness", route.ReadyPath, "operation", "Whether every view can be read and is kept up to date", 422, 503)
	huma.Register(api, ready, func(ctx context.Context, in *readyInput) (*response[healthBody], error) {
		notReady := s.NotReady
		if s.node != nil {
			notReady = s.node.NotReady
		}
		reasons := notReady(in.For != "")
		if in.For == readyForTakeover && s.node != nil {
			reasons = append(reasons, cannotTakeOver(s.node.Cluster())...)
		}
		if len(reasons) > 0 {
			if !s.cfg.Allows(ctx, access.Monitor) { // they name views
				return nil, route.NewProblem(route.CodeNotReady, "not ready; a key with the scope monitor gets the reasons")
			}
			return nil, route.NewProblem(route.CodeNotReady, "not ready: %v", reasons)
		}
		return healthOf(ctx, s.cfg, s.disks(), "ready"), nil
	})
}

// cannotTakeOver returns the reasons why the node that reported c could not replace the leader at once.
func cannotTakeOver(c wire.ClusterStatus) []string {
	i := slices.IndexFunc(c.Nodes, func(n wire.NodeStatus) bool { return n.Name == c.Node })
	switch {
	case i < 0 || !c.Reachable:
		return []string{"the node cannot store its heartbeats"}
	case !c.Nodes[i].Ready:
		return []string{"the node cannot take over: " + c.Nodes[i].Waiting}
	}
	return nil
}

// notReady returns the projectors that keep the daemon from being ready, each with the reason. The daemon is ready when
// every view can be read and is kept up to date. For this, each sink of a view must have documents and answer reads,
// and its projector must run. A projector that retries a failed write is ready: its documents can be read, and every
// answer shows its lag. A view that was added while the daemon runs counts only when it has its first documents, or if
// it cannot be built. Projectors of events, such as relays, queues and processes, do not count.
func (s *Server) notReady(all []wire.ProjectorStatus) []string {
	silent := s.silentSinks()
	reasons := []string{}
	for _, p := range all {
		if p.View == "" {
			continue
		}
		v := s.views.Get(p.View)
		upgrading := v != nil && reads.IsUnreadable(v.Projectors()[p.Sink])
		running := p.State == projectors.StateRunning || p.State == projectors.StateRetrying && !upgrading
		missing := p.Generation == 0
		switch {
		case missing && v != nil && v.Added && p.Error == "":
		case silent[p.Sink]:
			reasons = append(reasons, p.Projector+" cannot be read: its sink does not answer")
		case missing && p.Error != "":
			reasons = append(reasons, p.Projector+" cannot be built and is "+string(p.State))
		case !running && p.Pending != "":
			reasons = append(reasons, p.Projector+" is "+string(p.State)+": "+p.Pending)
		case !running || missing:
			reasons = append(reasons, p.Projector+" is "+string(p.State))
		}
	}
	return reasons
}

// notReadable returns the reasons why a load balancer should send no requests: the server stops, or none of its views
// can be read. One view with documents in a sink that answers is enough, even if these are not kept up to date.
func (s *Server) notReadable() []string {
	if s.ending.Err() != nil {
		return []string{"the daemon is stopping"}
	}
	silent := s.silentSinks()
	for _, v := range s.views.All() {
		for _, p := range v.Projectors() {
			if status := p.Status(); status.Generation != 0 && !silent[status.Sink] {
				return nil
			}
		}
	}
	return s.notReady(s.views.Statuses())
}

// silentSinks returns the sinks that do not answer reads.
func (s *Server) silentSinks() map[string]bool {
	silent := map[string]bool{}
	if s.parts.Sinks == nil {
		return silent
	}
	for _, status := range s.parts.Sinks() {
		silent[status.Sink] = status.Circuit.Reads != sink.CircuitClosed
	}
	return silent
}
