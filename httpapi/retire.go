package httpapi

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
)

func (s *viewRoutes) registerRetire(api huma.API) {
	start := route.Start("start-retire", "/v1/views/{view}/retire", "views", "Remove the older generations that are kept for a rollback", 404, 409)
	huma.Register(api, start, func(_ context.Context, in *rebuildInput) (*jobResponse[wire.RebuildBody], error) {
		return s.startChange(&promoteInput{ViewInput: in.ViewInput, Sink: in.Sink}, changeRetire)
	})
	huma.Register(api, route.Get("get-retire", "/v1/views/{view}/retire", "views", "Read the progress of the latest removal", 404), s.getChange(changeRetire))
}
