package route

import (
	"mime"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
)

// RequireJSON refuses bodies whose Content-Type is not JSON. curl -d sends the type of a form unless -H sets another
// one.
func RequireJSON(ctx huma.Context, next func(huma.Context)) {
	said := ctx.Header("Content-Type")
	if ctx.Operation().RequestBody == nil || said == "" {
		next(ctx)
		return
	}
	kind, _, err := mime.ParseMediaType(said)
	if err == nil && (kind == "application/json" || strings.HasSuffix(kind, "+json")) {
		next(ctx)
		return
	}
	_, w := humago.Unwrap(ctx)
	p := NewProblem(codeUnsupportedMediaType, "the Content-Type of the body is %.64s, but the body must be JSON; send the header Content-Type: application/json", said)
	p.Errors = []*huma.ErrorDetail{{Location: "header.Content-Type", Value: said, Message: "want application/json"}}
	WriteProblem(w, p)
}
