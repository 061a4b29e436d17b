package issuer

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
)

func TestCheck(t *testing.T) {
	claim := func(text string) func(*Settings) {
		return func(s *Settings) { s.Claims = map[string]string{"c": text} }
	}
	for _, c := range []struct {
		edit func(*Settings)
		want string // the beginning of the only problem, or ""
	}{
		{func(*Settings) {}, ""},
		{func(s *Settings) { s.Issuer, s.Secret = "backend", testSecret }, ""},
		{func(s *Settings) { s.Audience, s.Require = "", "jwt.azp == 'web'" }, ""},
		{func(s *Settings) { s.Issuer = "" }, "issuer: it is missing"},
		{func(s *Settings) { s.Issuer = "backend" }, "issuer: without jwks or secret"},
		{func(s *Settings) { s.Issuer = "http://login.example" }, "issuer: without jwks or secret"},
		{func(s *Settings) { s.Issuer += "?p=1" }, "issuer: without jwks or secret"},
		{func(s *Settings) { s.Issuer += "/.well-known/openid-configuration" }, "issuer: without jwks or secret"},
		{func(s *Settings) { s.Audience = "" }, "audience: it is missing"},
		{func(s *Settings) { s.JWKS = "http://login.example/keys" }, "jwks: it must begin with https://"},
		{func(s *Settings) { s.JWKS = "keys.json" }, "jwks: it must be a URL"},
		{func(s *Settings) { s.JWKS = "https://me:pw@login.example" }, "jwks: it must not contain a user"},
		{func(s *Settings) { s.JWKS, s.Secret = testIssuer, testSecret }, "secret: it cannot be combined"},
		{func(s *Settings) { s.Secret = testSecret[1:] }, "secret: it must have at least 32 bytes"},
		{func(s *Settings) { s.Secret = "-----BEGIN PUBLIC KEY-----\n" + testSecret }, "secret: this is a PEM or JWK key"},
		{func(s *Settings) { s.Secret = keysOf(jwkOf(ecKey, nil)) }, "secret: this is a PEM or JWK key"},
		{func(s *Settings) { s.Require = "'yes'" }, "require: it has the type string"},
		{func(s *Settings) { s.Require = "jwt.user_metadata.verified" }, "require: users can edit"},
		{claim(""), "claims.c: it is empty"},
		{claim("user.id"), "claims.c: CEL, column 1: undeclared reference"},
		{claim("jwt.user_metadata.tenant"), "claims.c: users can edit"},
		{claim("jwt.unsafe_metadata.org"), "claims.c: users can edit their own unsafe_metadata, so it proves nothing; use public_metadata"},
		{claim("jwt['user_metadata'].tenant"), "claims.c: users can edit"},
		{claim("jwt.?user_metadata.orValue(1)"), "claims.c: users can edit"},
		{claim("[jwt].map(j, j.user_metadata)"), "claims.c: users can edit"},
		{claim("jwt['https://shop.example/user_metadata']"), "claims.c: users can edit"},
	} {
		s := Settings{Name: "shop", Issuer: testIssuer, Audience: "api"}
		c.edit(&s)
		problems := Check([]Settings{s})
		if c.want == "" && len(problems) > 0 ||
			c.want != "" && (len(problems) != 1 || !strings.HasPrefix(problems[0].Error(), "access.issuers.shop."+c.want)) {
			t.Errorf("%+v: got %v, want %q", s, problems, c.want)
		}
	}
}

func TestNewSetReportsAllProblems(t *testing.T) {
	settings := []Settings{{Name: "a", Issuer: testIssuer}, {Name: "b", Issuer: testIssuer, Audience: "api", Secret: "short"}}
	set, err := NewSet(settings, access.Limits{}, nil, slog.New(slog.DiscardHandler))
	for _, want := range []string{"a.audience: ", "b.issuer: a has the same", "b.secret: "} {
		if set != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
