package httpapi

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/httpapi/route"
)

type consumersBody struct {
	Consumers []consumers.Usage `json:"consumers" doc:"Ordered by name."`
}

func (s *Server) registerConsumers(api huma.API) {
	huma.Register(api, route.Get("list-consumers", "/v1/consumers", "events", "List the consumers of events, with the types and versions that they are configured to read and that they have received"),
		func(context.Context, *struct{}) (*response[consumersBody], error) {
			return &response[consumersBody]{Body: consumersBody{Consumers: s.consumers.Usage()}}, nil
		})
}
