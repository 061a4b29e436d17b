package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
)

// Outages is the part of a daemon that waits while it cannot continue with its source.
type Outages interface {
	// Outage returns the present outage, or nil. It does not block.
	Outage() *wire.Outage
	// AcceptGap durably accepts the gap of the present outage, if there is one. The daemon then continues by itself.
	AcceptGap(context.Context) (wire.AcceptedGap, error)
}

// outageRoutes has the route that ends an outage. outages may be nil.
type outageRoutes struct{ outages Outages }

func (r outageRoutes) register(api huma.API) {
	accept := route.Get("accept-gap", "/v1/source/accept-gap", "operation", "Accept that changes are missing in the journal", 409, 501)
	accept.Method = http.MethodPost
	huma.Register(api, accept, func(ctx context.Context, _ *struct{}) (*response[wire.AcceptedGap], error) {
		if r.outages == nil {
			return nil, route.NewProblem(route.CodeNotConfigured, "this server does not read a source")
		}
		gap, err := r.outages.AcceptGap(ctx)
		if err != nil {
			return nil, route.NewProblem(route.CodeConflict, "the gap is not accepted: %v", err)
		}
		return &response[wire.AcceptedGap]{Body: gap}, nil
	})
}
