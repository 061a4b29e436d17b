package httpapi

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/schemas/listing"
)

type eventTypesOutput struct {
	Body struct {
		Types []listing.Entry `json:"types" doc:"Ordered by name."`
	}
}

type asyncAPIOutput struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

func (s *schemaRoutes) registerEventTypes(api huma.API) {
	huma.Register(api, route.Get("list-event-types", "/v1/event-types", "schemas", "List every event type with the JSON Schema of each of its versions", 501),
		func(context.Context, *struct{}) (*eventTypesOutput, error) {
			types, err := s.eventTypes()
			out := &eventTypesOutput{}
			out.Body.Types = types
			return out, err
		})
	asyncAPI := route.Get("get-asyncapi", "/v1/asyncapi.json", "schemas", "Read every event type as an AsyncAPI 3 document", 501)
	asyncAPI.Responses = map[string]*huma.Response{"200": {Content: map[string]*huma.MediaType{"application/json": {Schema: anyObject()}}}}
	huma.Register(api, asyncAPI,
		func(context.Context, *struct{}) (*asyncAPIOutput, error) {
			types, err := s.eventTypes()
			if err != nil {
				return nil, err
			}
			document, err := listing.AsyncAPI(types, s.cfg.Version)
			return &asyncAPIOutput{ContentType: "application/json", Body: document}, err
		})
}

func (s *schemaRoutes) eventTypes() ([]listing.Entry, error) {
	if s.schemas == nil {
		return nil, route.NewProblem(route.CodeNotConfigured, "this server does not provide event types")
	}
	return s.schemas.EventTypes()
}
