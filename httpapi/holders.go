package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/store/deadletter"
)

// askHolders calls use with the answer of each other node that runs views. It returns the views of nodes that have not
// answered, each with the reason. Without a cluster it does nothing.
func askHolders[T any](ctx context.Context, node Node, path string, use func(views []string, body *T)) (missing []string) {
	if node == nil {
		return nil
	}
	for _, answer := range node.AskHolders(ctx, path) {
		var body T
		err := answer.Err
		if err == nil {
			err = json.Unmarshal(answer.Body, &body)
		}
		if err == nil {
			use(answer.Views, &body)
			continue
		}
		for _, view := range answer.Views {
			missing = append(missing, fmt.Sprintf("view %s runs on node %s, which does not report its state: %v", view, answer.Node, err))
		}
	}
	return missing
}

// incomplete returns the problem of a list that lacks the entries of a node, or nil. missing is from askHolders.
func incomplete(missing []string) error {
	if len(missing) == 0 {
		return nil
	}
	return problem(codeUnavailable, "%s", strings.Join(missing, "; ")).retryAfter(time.Second)
}

// clusterStatus returns Status with the projectors, jobs and dead letters of the other nodes.
func (s *Server) clusterStatus(ctx context.Context) Status {
	status := s.Status()
	if s.node == nil {
		return status
	}
	missing := askHolders(ctx, s.node, "/v1/status", func(views []string, other *Status) {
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
	sortProjectors(status.Projectors)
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
func withoutProjector(status *Status) (reasons []string) {
	for _, d := range status.Cluster.Duties {
		view, isView := strings.CutPrefix(d.Name, "view/")
		released := d.Term > 0 && d.Node == "" && d.Next == ""
		if isView && !released && !slices.ContainsFunc(status.Projectors, func(p ProjectorStatus) bool { return p.View == view }) {
			reasons = append(reasons, "no node runs view "+view)
		}
	}
	return reasons
}

// viewOfProjector returns the view of a projector that is named "<view>.<sink>".
func viewOfProjector(name string) string { return name[:max(0, strings.LastIndexByte(name, '.'))] }

// holder returns the other node that runs a view, or "".
func (s *servedViews) holder(view string) string {
	if s.node == nil || view == "" {
		return ""
	}
	return s.node.Holder(view)
}

// getProjected reads the document for the answer to an append. In a cluster, the view may run on another node.
func (s *documentRoutes) getProjected(ctx context.Context, in *getInput) (*getOutput, error) {
	if s.views.node == nil || s.views.own(in.View) != nil {
		return s.getDocument(ctx, in)
	}
	query := url.Values{"after": {in.After}, "wait": {in.Wait}, "wait_for": {in.WaitFor}}
	answer := s.views.node.Get(ctx, "/v1/views/"+url.PathEscape(in.View)+"/"+url.PathEscape(in.ID)+"?"+query.Encode())
	if answer.Err != nil {
		return nil, answer.Err
	}
	if answer.Status != http.StatusOK {
		refused := problem(generalCode(answer.Status), "")
		if err := json.Unmarshal(answer.Body, refused); err != nil {
			return nil, fmt.Errorf("answer %d of the view's holder: %w", answer.Status, err)
		}
		return nil, refused
	}
	return &getOutput{Version: answer.Header.Get("Lanternist-Version"), ReadFrom: answer.Header.Get("Lanternist-Read-From"), Body: answer.Body}, nil
}
