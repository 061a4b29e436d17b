package httpapi

import (
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/internal/docpath"
)

// describeDocumentID adds the parameter that takes any id to the routes of one document.
func describeDocumentID(_ *huma.OpenAPI, op *huma.Operation) {
	if strings.HasPrefix(op.Path, "/v1/views/{view}/{id}") {
		op.Parameters = append(op.Parameters, &huma.Param{
			Name: docpath.Parameter, In: "query", Schema: &huma.Schema{Type: huma.TypeString},
			Description: "The id, if the path has - in its place. It takes every id, also search, .. and the empty one.",
		})
	}
}

// documentID checks an id in the query. The path must have the placeholder, because a proxy may allow requests by
// their paths.
func (q *queryReader) documentID(r *http.Request) {
	ids := q.given[docpath.Parameter]
	switch {
	case len(ids) != 1 || q.declared(docpath.Parameter) == nil:
	case r.PathValue("id") != docpath.Placeholder:
		q.fail(docpath.Parameter, ids[0], "write %s in place of the id in the path", docpath.Placeholder)
	default:
		q.read[docpath.Parameter] = ids // also the empty id
	}
}

// documentIDOf returns the id that a request names, in its query or else in its path.
func documentIDOf(ctx huma.Context) string {
	id := ctx.Param("id")
	if u := ctx.URL(); id == docpath.Placeholder && u.Query().Has(docpath.Parameter) {
		return u.Query().Get(docpath.Parameter)
	}
	return id
}

// Resolve implements huma.Resolver.
func (in *getInput) Resolve(ctx huma.Context) []error {
	in.ID = documentIDOf(ctx)
	return nil
}

// Resolve implements huma.Resolver.
func (in *historyInput) Resolve(ctx huma.Context) []error {
	in.ID = documentIDOf(ctx)
	return nil
}

// Resolve implements huma.Resolver.
func (in *diffInput) Resolve(ctx huma.Context) []error {
	in.ID = documentIDOf(ctx)
	return nil
}

// Resolve implements huma.Resolver.
func (in *sourcesInput) Resolve(ctx huma.Context) []error {
	in.ID = documentIDOf(ctx)
	return nil
}
