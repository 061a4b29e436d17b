package route

import (
	"io"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
)

const description = `Query API of Lanternist: documents that follow a Postgres database.

Read your own writes: get a token from the function ` + "`position_token()`" + `, which the manual and the clients have,
and pass it after the commit as ` + "`after=`" + `. The answer then reflects the commit, or is 504 when that takes
longer than ` + "`wait=`" + `. Every answer names the position that it reflects in ` + "`Lanternist-Position`" + `, which is such a token itself.`

// NewAPI returns the API that adds its operations to mux, and checks their parameters. marshal writes the bodies of
// answers. Each of describe completes the description of every operation.
func NewAPI(mux humago.Mux, cfg *Config, marshal func(io.Writer, any) error, describe ...huma.AddOpFunc) huma.API {
	conf := huma.DefaultConfig("Lanternist", cfg.Version)
	conf.Info.Description = description
	conf.Info.License = &huma.License{Name: "Apache-2.0", Identifier: "Apache-2.0"}
	conf.DocsPath, conf.SchemasPath = "", ""
	conf.OnAddOperation = append(conf.OnAddOperation, describeDocumentID, describeAnswers)
	conf.OnAddOperation = append(conf.OnAddOperation, describe...)
	conf.Transformers = append(conf.Transformers, finishProblem)
	format := huma.Format{Marshal: marshal, Unmarshal: huma.DefaultJSONFormat.Unmarshal}
	conf.Formats = map[string]huma.Format{"application/json": format, "json": format}
	conf.CreateHooks = nil // no $schema in bodies
	if cfg.Prefix != "" {
		conf.Servers = []*huma.Server{{URL: cfg.Prefix}}
	}
	if cfg.Authenticates() {
		conf.Components.SecuritySchemes = map[string]*huma.SecurityScheme{"bearer": {Type: "http", Scheme: "bearer"}}
		conf.Security = []map[string][]string{{"bearer": {}}}
	}
	api := humago.New(mux, conf)
	api.UseMiddleware(discardUnusedBody, readQuery(api.OpenAPI().Components.Schemas))
	return api
}

// Get describes an operation that reads. errors are those of its handler; describeAnswers adds the others.
func Get(id, path, tag, summary string, errors ...int) huma.Operation {
	return huma.Operation{
		OperationID: id, Method: http.MethodGet, Path: path, Tags: []string{tag}, Summary: summary, Errors: errors,
		MaxBodyBytes: MaxBodyBytes,
	}
}

// Start is like Get, for a POST that starts work and answers 202.
func Start(id, path, tag, summary string, errors ...int) huma.Operation {
	op := Get(id, path, tag, summary, errors...)
	op.Method, op.DefaultStatus = http.MethodPost, http.StatusAccepted
	return op
}

// NotFound answers requests that match no route: with 405 if the path exists for other methods, else with 404.
func NotFound(mux *http.ServeMux) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var allowed []string
		for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodDelete} {
			other := &http.Request{Method: method, URL: r.URL, Host: r.Host}
			if _, pattern := mux.Handler(other); pattern != "" && pattern != "/" {
				allowed = append(allowed, method)
			}
		}
		if len(allowed) == 0 {
			WriteProblem(w, NewProblem(codeRouteNotFound, "there is nothing at %s; see /openapi.json", r.URL.Path))
			return
		}
		list := strings.Join(allowed, ", ")
		p := NewProblem(codeMethodNotAllowed, "%s takes %s, and not %s", r.URL.Path, list, r.Method)
		p.headers.Set("Allow", list)
		WriteProblem(w, p)
	}
}
