package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/schemas/listing"
)

// schemaRoutes answers requests for definitions of tables and event types.
type schemaRoutes struct {
	cfg     *route.Config
	schemas Schemas
}

// Catalog lists the tables and the event types.
type Catalog interface {
	// TableSchemas returns the captured tables, ordered by name.
	TableSchemas() []wire.TableSchema
	// EventTypes returns all event types, declared ones and those of the captured tables, ordered by name.
	EventTypes() ([]listing.Entry, error)
}

// Schemas is what the API needs of a daemon whose tables may change under it.
type Schemas interface {
	Catalog
	// Acknowledge resumes the views of a table with its newest definition. It returns the projectors that were paused.
	// The error names the views that cannot be resumed, with the reasons.
	Acknowledge(ctx context.Context, table string) ([]string, error)
}

type schemasOutput struct {
	Body struct {
		Tables []wire.TableSchema `json:"tables" doc:"Ordered by name."`
	}
}

type schemaInput struct {
	Table string `path:"table" doc:"Name of the table: public.orders, or orders."`
}

type acknowledgeOutput struct {
	Body struct {
		Projectors []string `json:"projectors" doc:"The projectors that were paused and have resumed."`
	}
}

func (s *schemaRoutes) registerSchemas(api huma.API) {
	huma.Register(api, route.Get("list-schemas", "/v1/schemas", "schemas", "List the captured tables with the versions of their definitions", 501),
		func(context.Context, *struct{}) (*schemasOutput, error) {
			if s.schemas == nil {
				return nil, route.NewProblem(route.CodeNotConfigured, "this server does not provide the definitions of tables")
			}
			out := &schemasOutput{}
			out.Body.Tables = s.schemas.TableSchemas()
			return out, nil
		})
	huma.Register(api, route.Get("get-schema", "/v1/schemas/{table}", "schemas", "Read the versions of a table's definition", 404, 501),
		func(_ context.Context, in *schemaInput) (*response[wire.TableSchema], error) {
			t, err := s.tableSchema(in.Table)
			return &response[wire.TableSchema]{Body: t}, err
		})
	ack := route.Get("acknowledge-schema", "/v1/schemas/{table}/ack", "schemas", "Resume the paused views of a changed table with its current definition", 404, 409, 501)
	ack.Method = http.MethodPost
	huma.Register(api, ack, func(ctx context.Context, in *schemaInput) (*acknowledgeOutput, error) {
		t, err := s.tableSchema(in.Table)
		if err != nil {
			return nil, err
		}
		out := &acknowledgeOutput{}
		// This continues after the client has disconnected, because views may have to be rebuilt.
		if out.Body.Projectors, err = s.schemas.Acknowledge(context.WithoutCancel(ctx), t.Table); err != nil {
			return nil, route.NewProblem(route.CodeConflict, "%v", err)
		}
		if out.Body.Projectors == nil {
			out.Body.Projectors = []string{}
		}
		return out, nil
	})
}

func (s *schemaRoutes) tableSchema(name string) (wire.TableSchema, error) {
	if s.schemas == nil {
		return wire.TableSchema{}, route.NewProblem(route.CodeNotConfigured, "this server does not provide the definitions of tables")
	}
	var names []string
	for _, t := range s.schemas.TableSchemas() {
		if t.Table == name || t.Table == "public."+name {
			return t, nil
		}
		names = append(names, t.Table)
	}
	return wire.TableSchema{}, route.NewProblem(route.CodeNotFound, "table %q is not captured; there are %q", name, names)
}
