package reads

import (
	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/internal/docpath"
)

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
