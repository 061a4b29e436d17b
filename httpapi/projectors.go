package httpapi

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
)

// viewRoutes answers requests to rebuild, roll back, retire and verify views.
type viewRoutes struct {
	node   Node // nil without a cluster
	jobs   *jobs
	verify Verify
	views  *reads.Views
}

type projectorsBody struct {
	Projectors []wire.ProjectorStatus `json:"projectors" doc:"Ordered by name."`
}

func (s *viewRoutes) registerProjectors(api huma.API) {
	huma.Register(api, route.Get("list-projectors", "/v1/projectors", "projectors", "List the projectors of views and events, with their positions"),
		func(ctx context.Context, _ *struct{}) (*response[projectorsBody], error) {
			all := s.views.Statuses()
			missing := reads.AskHolders(ctx, s.node, "/v1/projectors", func(_ []string, other *projectorsBody) { all = append(all, other.Projectors...) })
			if err := reads.Incomplete(missing); err != nil {
				return nil, err
			}
			wire.SortProjectors(all)
			return &response[projectorsBody]{Body: projectorsBody{Projectors: all}}, nil
		})
}
