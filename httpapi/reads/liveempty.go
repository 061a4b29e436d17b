package reads

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/httpapi/route"
)

// emptiedHash ends the event id of a result that was sent without a subscription. No query resumes from that id.
const emptiedHash = "0000000000000000"

// refuse answers a query whose first result cannot be read. Clients keep their documents after a 503, which lasts as
// long as a view is paused. So if the caller's rule grants no documents, refuse first sends an empty result, unless the
// client already has it.
func (st *liveStream) refuse(ctx context.Context, err error, lastEvent string) (*huma.StreamResponse, error) {
	r := st.query.reader
	p, ok := errors.AsType[*route.Problem](err)
	// A request with a token gets CodeViewPaused instead of 503.
	unavailable := ok && (p.Status == http.StatusServiceUnavailable || p.Code == route.CodeViewPaused.Name)
	if !unavailable || !r.restricted() || r.grant.Empty() == nil || parseEventID(lastEvent).hash == emptiedHash {
		return nil, err
	}
	position, _ := st.query.projector.Watermark()
	if st.claims.outdated(ctx) { // the position must hold for the claims
		return nil, err
	}
	events := st.routes.appendCurrent(appendStart(nil, []string{}), &live.Batch{Position: position}, emptiedHash)
	return st.routes.problemStream(events, p), nil
}
