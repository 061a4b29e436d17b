package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/internal/access/live"
)

// emptiedHash ends the event id of a result that was sent without a subscription. No query resumes from that id.
const emptiedHash = "0000000000000000"

// refuse answers a query without a first result. Clients keep their documents after a 503, which lasts as long as a view
// is paused. So a caller whose rule grants no documents first gets the empty result, unless it has that already.
func (st *liveStream) refuse(ctx context.Context, err error, lastEvent string) (*huma.StreamResponse, error) {
	r := st.query.reader
	p, ok := errors.AsType[*Problem](err)
	unavailable := ok && (p.Status == http.StatusServiceUnavailable || p.Code == codeViewPaused.name) // a token gets the latter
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
