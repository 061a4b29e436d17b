package httpapi

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
)

type stepDownInput struct {
	To    string `query:"to" format:"name" minLength:"1" maxLength:"253" doc:"The node that is to become the leader. Default: any node that is ready."`
	Adopt bool   `query:"adopt" doc:"Store the settings of the node in to as those of the cluster."`
}

// clusterRoutes answers requests about the cluster.
type clusterRoutes struct {
	node Node // nil without a cluster
}

func (s clusterRoutes) register(api huma.API) {
	huma.Register(api, route.Get("get-cluster", "/v1/cluster", "operation", "List the nodes of the cluster and their duties", 501), s.getCluster)
	stepDown := route.Get("step-down", "/v1/cluster/step-down", "operation", "Make another node the leader, and wait until it answers", 409, 501, 504)
	stepDown.Method = http.MethodPost
	huma.Register(api, stepDown, s.stepDown)
}

func noCluster() error {
	return route.NewProblem(route.CodeNotConfigured, "this daemon is not a node of a cluster: its configuration has no cluster section")
}

func (s clusterRoutes) getCluster(context.Context, *struct{}) (*response[wire.ClusterStatus], error) {
	if s.node == nil {
		return nil, noCluster()
	}
	return &response[wire.ClusterStatus]{Body: s.node.Cluster()}, nil
}

func (s clusterRoutes) stepDown(ctx context.Context, in *stepDownInput) (*response[wire.Succession], error) {
	if s.node == nil {
		return nil, noCluster()
	}
	if in.Adopt && in.To == "" {
		return nil, route.BadQuery("to", in.To, "adopt needs the node whose settings are to be stored")
	}
	succession, err := s.node.StepDown(ctx, in.To, in.Adopt)
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		return nil, route.NewProblem(route.CodeConflict, "nothing was changed: %s", strings.Join(refused.Problems, "; "))
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return nil, route.NewProblem(route.CodeTimeout, "%v; see: lanternist status", err)
	case err != nil:
		return nil, route.NewProblem(route.CodeUnavailable, "%v; see: lanternist status", err)
	}
	return &response[wire.Succession]{Body: succession}, nil
}

// describeForwarding adds the answers of a node that forwards a request. huma calls it for each operation.
func describeForwarding(api *huma.OpenAPI, op *huma.Operation) {
	if route.IsProbe(op.Path) {
		return
	}
	route.DescribeErrors(api, op, http.StatusGatewayTimeout)
	if op.Method != http.MethodGet {
		route.DescribeErrors(api, op, http.StatusBadGateway)
	}
}
