package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
)

func (s *viewRoutes) registerRetire(api huma.API) {
	start := route.Get("start-retire", "/v1/views/{view}/retire", "views", "Remove the older generations that are kept for a rollback", 404, 409)
	start.Method, start.DefaultStatus = http.MethodPost, http.StatusAccepted
	huma.Register(api, start, func(_ context.Context, in *rebuildInput) (*jobResponse[rebuildBody], error) {
		return s.startChange(&promoteInput{ViewInput: in.ViewInput, Sink: in.Sink}, changeRetire)
	})
	huma.Register(api, route.Get("get-retire", "/v1/views/{view}/retire", "views", "Read the progress of the latest removal", 404),
		func(_ context.Context, in *route.ViewInput) (*jobResponse[rebuildBody], error) {
			return s.getChange(in, changeRetire)
		})
}
