package reads

import (
	"context"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

type whoamiOutput struct {
	CacheControl string `header:"Cache-Control" hidden:"true"`
	Body         whoamiBody
}

type whoamiBody struct {
	Name       string         `json:"name" doc:"The name of the key, or the subject of the JWT. It is token for http.token, and if no credential is needed."`
	Issuer     string         `json:"issuer,omitempty" doc:"The name of the JWT's issuer in the configuration."`
	Restricted bool           `json:"restricted" doc:"The caller has claims, and reads only what the rules of a view grant."`
	Scopes     []access.Scope `json:"scopes" doc:"Empty for a restricted caller."`
	Claims     map[string]any `json:"claims,omitempty" doc:"What rules see as user."`
	Expires    time.Time      `json:"expires,omitzero" doc:"When the credential expires."`
}

func (s *Views) registerWhoami(api huma.API) {
	huma.Register(api, route.Get("get-whoami", route.WhoamiPath, "operation", "Read the caller's name, and its scopes or claims"),
		func(ctx context.Context, _ *struct{}) (*whoamiOutput, error) {
			out := &whoamiOutput{CacheControl: "no-store", Body: whoami(ctx)}
			var err error
			out.Body.Claims, _, err = s.claimsOf(ctx, access.FromContext(ctx))
			return out, err
		})
}

// whoami describes the principal that the gate has put into a context.
func whoami(ctx context.Context) whoamiBody {
	p := access.FromContext(ctx)
	return whoamiBody{
		Name: p.Name, Issuer: p.Issuer, Restricted: p.Restricted(), Scopes: append([]access.Scope{}, p.Scopes...), Claims: p.Claims,
		Expires: p.Expires.UTC(),
	}
}

// WhoamiWithoutViews returns the body of /v1/whoami for a daemon that is starting. It refuses a caller whose claims
// come from a view.
func WhoamiWithoutViews(ctx context.Context) (any, *route.Problem) {
	if access.FromContext(ctx).ClaimsFrom != nil {
		return nil, claimsUnavailable()
	}
	return whoami(ctx), nil
}
