package httpapi

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/deadletter"
)

// clusterStatus returns Status with the projectors, jobs and dead letters of the other nodes.
func (s *Server) clusterStatus(ctx context.Context) wire.Status {
	status := s.Status()
	if s.node == nil {
		return status
	}
	missing := reads.AskHolders(ctx, s.node, "/v1/status", func(views []string, other *wire.Status) {
		theirs := func(d deadletter.Depth) bool { return slices.Contains(views, viewOfProjector(d.Projector)) }
		replace := func(own, others []deadletter.Depth) []deadletter.Depth {
			others = slices.DeleteFunc(others, func(d deadletter.Depth) bool { return !theirs(d) })
			return append(slices.DeleteFunc(own, theirs), others...)
		}
		status.Projectors, status.Jobs = append(status.Projectors, other.Projectors...), append(status.Jobs, other.Jobs...)
		status.NotReady = append(status.NotReady, other.NotReady...)
		status.DeadLetters = replace(status.DeadLetters, other.DeadLetters)
		status.InactiveDeadLetters = replace(status.InactiveDeadLetters, other.InactiveDeadLetters)
	})
	wire.SortProjectors(status.Projectors)
	sortJobs(status.Jobs)
	status.Cluster = new(s.node.Cluster())
	if len(missing) == 0 && status.Cluster.Leader == status.Cluster.Node {
		missing = withoutProjector(&status)
	}
	status.NotReady = append(status.NotReady, missing...)
	status.Ready = len(status.NotReady) == 0
	return status
}

// withoutProjector returns a reason for each view that no node runs. A duty that was released without a successor does
// not count: its view was removed, or a node takes it with the next heartbeat.
func withoutProjector(status *wire.Status) (reasons []string) {
	for _, d := range status.Cluster.Duties {
		view, isView := strings.CutPrefix(d.Name, "view/")
		released := d.Term > 0 && d.Node == "" && d.Next == ""
		if isView && !released && !slices.ContainsFunc(status.Projectors, func(p wire.ProjectorStatus) bool { return p.View == view }) {
			reasons = append(reasons, "no node runs view "+view)
		}
	}
	return reasons
}

// viewOfProjector returns the view of a projector that is named "<view>.<sink>".
func viewOfProjector(name string) string { return name[:max(0, strings.LastIndexByte(name, '.'))] }
