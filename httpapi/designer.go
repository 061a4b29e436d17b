package httpapi

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
	"github.com/lanternist/lanternist/views/starter"
)

// Designer is what the API needs of a daemon to design views.
type Designer interface {
	// Tables returns the tables that views can use.
	Tables() []*row.Schema
	// ForeignKeys reads the foreign keys of the captured tables from the source.
	ForeignKeys(ctx context.Context) ([]cdc.ForeignKey, error)
	// Sections returns the sections that a new view can have: "search", "cache" or both.
	Sections() []string
	// Compile compiles a text with one view. The error is views.Problems, or that of ctx.
	Compile(ctx context.Context, text string) (*views.View, error)
	// Plan returns what deploying a view would do. rows has the sizes of its tables, by OID.
	Plan(v *views.View, rows map[uint32]int64) *plan.Plan
	// Editable reports whether Save may be called.
	Editable() bool
	// Save writes the file of a view and returns its path, relative to the configuration. The error wraps fs.ErrExist if
	// the view has a file and replace is false. It is a RefusedError if the configuration has no place for the file.
	Save(ctx context.Context, view, text string, replace bool) (string, error)
}

// designRoutes answers requests for tables and previews, and saves views.
type designRoutes struct {
	designer Designer
	log      *slog.Logger
	mirror   *mirror.Mirror
	personal func(*row.Schema) []string
	isSecret func(*row.Schema, *row.Column) bool
	previews chan struct{} // has an element for each running preview
	timeout  time.Duration // of a preview, and of compiling a view to save
}

type tablesBody struct {
	Tables   []tableEntry `json:"tables"`
	Sections []string     `json:"sections" doc:"The sections for sinks that a view can have."`
	Editable bool         `json:"editable" doc:"Views can be saved: views.editable is set."`
	Notes    []string     `json:"notes,omitempty" doc:"Why foreign keys are missing."`
}

type tableEntry struct {
	Table       string              `json:"table"`
	Columns     []wire.SchemaColumn `json:"columns"`
	Key         []string            `json:"key"`
	Secret      []string            `json:"secret,omitempty" doc:"Columns whose names suggest passwords or keys."`
	Files       []string            `json:"files,omitempty" doc:"Columns that are binary, or whose names suggest stored files."`
	ForeignKeys []foreignKey        `json:"foreign_keys"`
}

type foreignKey struct {
	Columns    []string `json:"columns"`
	References string   `json:"references" doc:"The table that the columns point at. It may not be captured."`
	To         []string `json:"to" doc:"The columns that they point at."`
	Unique     bool     `json:"unique,omitempty" doc:"At most one row points at each row."`
	Field      string   `json:"field,omitempty" doc:"The name that lanternist init gives to the referenced row."`
}

type saveViewInput struct {
	route.ViewInput
	Body saveViewRequest
}

type saveViewRequest struct {
	YAML    string `json:"yaml" doc:"The definition of one view."`
	Replace bool   `json:"replace,omitempty" doc:"Overwrite the view's file if it has one."`
}

type savedView struct {
	File string `json:"file" doc:"Relative to the configuration. POST /v1/apply deploys it."`
}

func (s *designRoutes) register(api huma.API) {
	huma.Register(api, route.Get("list-tables", "/v1/tables", "schemas", "List the tables that views can use, with their foreign keys", 501), s.listTables)
	preview := route.Get("preview-view", "/v1/preview", "views", "Compose documents of a definition without deploying it", 501, 503, 504)
	preview.Method = http.MethodPost
	huma.Register(api, preview, s.preview)
	save := route.Get("save-view", "/v1/definitions/{view}", "views", "Write the file of a view, if views.editable is set", 403, 409, 422, 501, 504)
	save.Method = http.MethodPut
	huma.Register(api, save, s.saveView)
}

func noDesigner() error {
	return route.NewProblem(route.CodeNotConfigured, "this server does not support designing views")
}

// compile compiles the text of one view. The error is a *Problem if ctx has ended. Otherwise it lists the mistakes.
func (s *designRoutes) compile(ctx context.Context, text string) (*views.View, error) {
	v, err := s.designer.Compile(ctx, text)
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, route.NewProblem(route.CodeTimeout, "the definition was not compiled within %v; simplify its merge functions", s.timeout)
	case ctx.Err() != nil:
		return nil, route.NewProblem(route.CodeClientGone, "the client has gone")
	}
	return v, err
}

func (s *designRoutes) listTables(ctx context.Context, _ *struct{}) (*response[tablesBody], error) {
	if s.designer == nil {
		return nil, noDesigner()
	}
	body := tablesBody{Tables: []tableEntry{}, Sections: s.designer.Sections(), Editable: s.designer.Editable()}
	keys, err := s.designer.ForeignKeys(ctx)
	if err != nil && ctx.Err() == nil {
		s.log.Warn("foreign keys not read", "error", err)
		body.Notes = []string{"the foreign keys cannot be read from the source now; see the log"}
	}
	for _, table := range s.designer.Tables() {
		entry := tableEntry{Table: table.QualifiedName(), Secret: starter.SecretColumns(table), Key: []string{}, ForeignKeys: []foreignKey{}}
		for i, c := range table.Columns {
			if starter.HoldsFile(table, c) && !slices.Contains(table.Key, i) {
				entry.Files = append(entry.Files, c.Name)
			}
			entry.Columns = append(entry.Columns, wire.SchemaColumn{Name: c.Name, Type: c.Type.Name, NotNull: c.NotNull})
		}
		for _, i := range table.Key {
			entry.Key = append(entry.Key, table.Columns[i].Name)
		}
		for _, k := range keys {
			if k.Table == entry.Table {
				entry.ForeignKeys = append(entry.ForeignKeys, foreignKeyOf(k))
			}
		}
		body.Tables = append(body.Tables, entry)
	}
	return &response[tablesBody]{Body: body}, nil
}

func foreignKeyOf(k cdc.ForeignKey) foreignKey {
	_, field, _ := strings.Cut(k.References, ".")
	if n := len(k.Columns); n > 0 {
		field = starter.JoinName(k.Columns[n-1], field)
	}
	return foreignKey{k.Columns, k.References, k.ReferencedColumns, k.Unique, field}
}

func (s *designRoutes) saveView(ctx context.Context, in *saveViewInput) (*response[savedView], error) {
	if s.designer == nil {
		return nil, noDesigner()
	}
	if !s.designer.Editable() {
		return nil, route.NewProblem(route.CodeForbidden, "views cannot be saved through the API; write the file yourself, or set views.editable: true and restart")
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	v, err := s.compile(ctx, in.Body.YAML)
	if stopped, ok := errors.AsType[*route.Problem](err); ok {
		return nil, stopped
	}
	if err != nil {
		p := route.NewProblem(route.CodeInvalidConfiguration, "nothing was saved: the definition has problems")
		for _, one := range definitionProblems(err) {
			p.Errors = append(p.Errors, &huma.ErrorDetail{Location: "body.yaml", Message: one.String()})
		}
		return nil, p
	}
	if v.Name() != in.View {
		return nil, route.NewProblem(route.CodeInvalidRequest, "nothing was saved: the definition declares view %q, but the path names %q", v.Name(), in.View)
	}
	file, err := s.designer.Save(ctx, v.Name(), in.Body.YAML, in.Body.Replace)
	_, refused := errors.AsType[*RefusedError](err)
	switch {
	case errors.Is(err, fs.ErrExist):
		return nil, route.NewProblem(route.CodeViewExists, `nothing was saved: view %s exists; choose another name, or send "replace": true`, v.Name())
	case refused:
		return nil, route.NewProblem(route.CodeInvalidRequest, "nothing was saved: %v", err)
	case err != nil:
		s.log.Error("view not saved", "view", v.Name(), "error", err)
		return nil, route.NewProblem(route.CodeInternalError, "nothing was saved: %v", err)
	}
	s.log.Info("view saved", "view", v.Name(), "file", file)
	return &response[savedView]{Body: savedView{File: file}}, nil
}
