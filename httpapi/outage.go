package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
)

// Outages is the part of a daemon that waits while it cannot continue with its source.
type Outages interface {
	// Outage returns the present outage, or nil. It does not block.
	Outage() *Outage
	// AcceptGap durably accepts the gap of the present outage, if there is one. The daemon then continues by itself.
	AcceptGap(context.Context) (AcceptedGap, error)
}

type acceptedGapOutput struct {
	Body AcceptedGap
}

// outageRoutes has the route that ends an outage. outages may be nil.
type outageRoutes struct{ outages Outages }

func (r outageRoutes) register(api huma.API) {
	accept := get("accept-gap", "/v1/source/accept-gap", "operation", "Accept that changes are missing in the journal", 409, 501)
	accept.Method = http.MethodPost
	huma.Register(api, accept, func(ctx context.Context, _ *struct{}) (*acceptedGapOutput, error) {
		if r.outages == nil {
			return nil, problem(codeNotConfigured, "this server does not read a source")
		}
		gap, err := r.outages.AcceptGap(ctx)
		if err != nil {
			return nil, problem(codeConflict, "the gap is not accepted: %v", err)
		}
		return &acceptedGapOutput{Body: gap}, nil
	})
}
