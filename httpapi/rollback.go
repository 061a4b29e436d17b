package httpapi

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
)

type rollbackInput struct {
	route.ViewInput
	Sink string `query:"sink" enum:"cache,postgres,search" doc:"Only in this sink. Default: in each sink that the view is in."`

	AllowMissing      bool `query:"allow_missing" doc:"Promote the generation even if it lacks documents of the live one because these are dead letters."`
	AllowAccessChange bool `query:"allow_access_change" doc:"Roll back even if that changes what the access rules compare or show."`
}

func (s *viewRoutes) registerRollback(api huma.API) {
	start := route.Start("start-rollback", "/v1/views/{view}/rollback", "views",
		"Make the previous generation live again when it has caught up", 404, 409)
	huma.Register(api, start, func(_ context.Context, in *rollbackInput) (*jobResponse[wire.RebuildBody], error) {
		if err := s.checkRollback(in); err != nil {
			return nil, err
		}
		return s.startChange(&promoteInput{ViewInput: in.ViewInput, Sink: in.Sink, AllowMissing: in.AllowMissing}, changeRollback)
	})
	huma.Register(api, route.Get("get-rollback", "/v1/views/{view}/rollback", "views", "Read the progress of the latest rollback", 404), s.getChange(changeRollback))
	huma.Register(api, route.Get("list-generations", "/v1/views/{view}/generations", "views", "List the generations in each sink", 404), s.listGenerations)
}

// checkRollback returns a Problem if the rollback would change access in any of its sinks without consent.
func (s *viewRoutes) checkRollback(in *rollbackInput) error {
	v := s.views.Get(in.View)
	if v == nil || in.AllowAccessChange {
		return nil
	}
	for sink, p := range v.Projectors() {
		if in.Sink == "" || in.Sink == sink {
			if err := reads.CheckRollback(p); err != nil {
				return route.NewProblem(route.CodeConflict, "%v", err)
			}
		}
	}
	return nil
}

func (s *viewRoutes) listGenerations(_ context.Context, in *route.ViewInput) (*response[wire.GenerationsBody], error) {
	v, err := s.views.Find(in.View)
	if err != nil {
		return nil, err
	}
	body := wire.GenerationsBody{View: v.Name(), Sinks: map[string][]projectors.GenerationStatus{}}
	for sink, p := range v.Projectors() {
		body.Sinks[sink] = append([]projectors.GenerationStatus{}, p.Status().Generations...)
	}
	return &response[wire.GenerationsBody]{Body: body}, nil
}
