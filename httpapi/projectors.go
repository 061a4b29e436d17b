package httpapi

import (
	"context"

	"github.com/danielgtaylor/huma/v2"
)

// viewRoutes answers requests to rebuild, roll back, retire and verify views.
type viewRoutes struct {
	node   Node // nil without a cluster
	jobs   *jobs
	verify Verify
	views  *servedViews
}

type projectorsOutput struct {
	Body projectorsBody
}

type projectorsBody struct {
	Projectors []ProjectorStatus `json:"projectors" doc:"Ordered by name."`
}

func (s *viewRoutes) registerProjectors(api huma.API) {
	huma.Register(api, get("list-projectors", "/v1/projectors", "projectors", "List the projectors of views and events, with their positions"),
		func(ctx context.Context, _ *struct{}) (*projectorsOutput, error) {
			all := s.views.statuses()
			missing := askHolders(ctx, s.node, "/v1/projectors", func(_ []string, other *projectorsBody) { all = append(all, other.Projectors...) })
			if err := incomplete(missing); err != nil {
				return nil, err
			}
			sortProjectors(all)
			return &projectorsOutput{Body: projectorsBody{Projectors: all}}, nil
		})
}
