package issuer

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
)

func TestRegisteredClaims(t *testing.T) {
	now, null := epoch.Unix(), json.RawMessage("null")
	for name, c := range map[string]struct {
		payload object
		want    string
	}{
		"valid":                {nil, ""},
		"no iss":               {object{"iss": nil}, "it has no iss"},
		"iss is a list":        {object{"iss": []string{testIssuer}}, "its iss is not a string"},
		"foreign iss":          {object{"iss": "https://other.example"}, `the configured issuers are ["https://login.example"]`},
		"iss with a slash":     {object{"iss": testIssuer + "/"}, "the final slash must match"},
		"iss in upper case":    {object{"iss": nil, "ISS": testIssuer}, "it has no iss"},
		"iss with controls":    {object{"iss": "a\n\x1b[2J"}, `"a\n\x1b[2J"`},
		"long iss":             {object{"iss": strings.Repeat("x", 5000)}, `x…"`},
		"no sub":               {object{"sub": nil}, "it has no sub"},
		"empty sub":            {object{"sub": ""}, "it has no sub"},
		"sub is a number":      {object{"sub": 7}, "its sub is not a string"},
		"longest sub":          {object{"sub": strings.Repeat("x", 255)}, ""},
		"long sub":             {object{"sub": strings.Repeat("x", 256)}, "its sub has 256 bytes"},
		"aud is a list":        {object{"aud": []string{"web", "api"}}, ""},
		"no aud":               {object{"aud": nil}, "it has no aud"},
		"aud is null":          {object{"aud": null}, "it has no aud"},
		"aud is an empty list": {object{"aud": []string{}}, "it has no aud"},
		"foreign aud":          {object{"aud": "api2"}, `its aud is ["api2"], and the configured audience is "api"`},
		"aud with a number":    {object{"aud": []any{"api", 1}}, "its aud is not a string or a list"},
		"no exp":               {object{"exp": nil}, "it has no exp"},
		"exp is null":          {object{"exp": null}, "it has no exp"},
		"exp is 0":             {object{"exp": 0}, reasonExpired},
		"exp is a string":      {object{"exp": "1900000000"}, "its exp is not a number"},
		"exp in milliseconds":  {object{"exp": now * 1000}, "not milliseconds"},
		"exp beyond floats":    {object{"exp": json.Number("1e999")}, "in seconds since 1970"},
		"negative exp":         {object{"exp": -1e18}, "in seconds since 1970"},
		"exp with an exponent": {object{"exp": json.Number("1.9e9")}, ""},
		"exp 29.5s ago":        {object{"exp": float64(now) - 29.5}, ""},
		"exp 30s ago":          {object{"exp": now - 30}, "has expired: its exp is 2026-01-05T11:59:30Z, and the time is 2026-01-05T12:00:00Z"},
		"nbf in 30s":           {object{"nbf": now + 30}, ""},
		"nbf in 30.5s":         {object{"nbf": float64(now) + 30.5}, reasonEarly},
		"nbf is 0":             {object{"nbf": 0}, ""},
		"nbf is a string":      {object{"nbf": "0"}, "its nbf is not a number"},
		"iat in the future":    {object{"iat": now + 3600}, ""},
		"iat is a string":      {object{"iat": "today"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			newWorld(t, useSecret).answers(sign([]byte(testSecret), nil, c.payload), c.want)
		})
	}
}

func TestFormsAndAlgorithms(t *testing.T) {
	valid := sign(ecKey, nil, nil)
	parts := strings.Split(valid, ".")
	otherPayload := strings.Split(sign(ecKey, nil, object{"sub": "u2"}), ".")[1]
	for name, c := range map[string]struct{ token, want string }{
		"RS256":                {sign(rsaKey, object{"kid": "r"}, nil), ""},
		"ES256":                {valid, ""},
		"EdDSA":                {sign(edKey, object{"kid": "e"}, nil), ""},
		"padded":               {signWith(base64.URLEncoding.EncodeToString, ecKey, nil, nil), ""},
		"typ of access tokens": {sign(ecKey, object{"typ": "at+jwt"}, nil), ""},
		"no kid":               {sign(ecKey, object{"kid": nil}, nil), ""},
		"no kid, foreign key":  {sign(otherKey, object{"kid": nil}, nil), "its signature matches no key"},
		"kid is a number":      {sign(ecKey, object{"kid": 1}, nil), "its kid is not a string"},
		"unknown kid":          {sign(ecKey, object{"kid": "b"}, nil), `no key "b"; its usable keys are ["a", "r", "e"]`},
		"foreign key":          {sign(otherKey, nil, nil), `its signature does not match the key "a"`},
		"key in the header":    {sign(otherKey, object{"jwk": jwkOf(otherKey, nil)}, nil), "does not match"},
		"key of another type":  {sign(rsaKey, nil, nil), `its algorithm is RS256, but the key "a" is for ES256`},
		"edited payload":       {parts[0] + "." + otherPayload + "." + parts[2], "does not match"},
		"no signature":         {parts[0] + "." + parts[1] + ".", "does not match"},
		"none":                 {b64([]byte(`{"alg":"none"}`)) + "." + parts[1] + ".", "its algorithm is none"},
		"None":                 {b64([]byte(`{"alg":"None"}`)) + "." + parts[1] + ".", `its algorithm "None" is unknown`},
		"no alg":               {sign(ecKey, object{"alg": nil}, nil), `its algorithm "" is unknown`},
		"RS256 called PS256":   {sign(rsaKey, object{"alg": "PS256", "kid": "r"}, nil), "does not match"},
		"public key as secret": {sign(x509.MarshalPKCS1PublicKey(&rsaKey.PublicKey), object{"kid": "r"}, nil), "its algorithm is HS256"},
		"empty secret":         {sign([]byte{}, nil, nil), "its algorithm is HS256"},
		"crit":                 {sign(ecKey, object{"crit": []string{"b64"}}, nil), "crit"},
		"empty":                {"", "it is not a JWT"},
		"opaque":               {"v4-0f3a9c", "it is not a JWT"},
		"encrypted":            {"a..b.c.d", "it is encrypted"},
		"with the scheme":      {"Bearer " + valid, "without the word Bearer"},
		"with quotes":          {`"` + valid + `"`, "quotes"},
		"not base64":           {valid + "!", "it is not a JWT"},
		"payload is null":      {parts[0] + "." + b64([]byte("null")) + "." + parts[2], "it has no iss"},
		"payload is a list":    {parts[0] + "." + b64([]byte("[]")) + "." + parts[2], "it is not a JWT"},
		"header is null":       {b64([]byte("null")) + "." + parts[1] + "." + parts[2], "is unknown"},
		"large":                {sign(ecKey, nil, object{"x": strings.Repeat("x", 12000)}), ""},
		"too large":            {sign(ecKey, nil, object{"x": strings.Repeat("x", 12300)}), "the limit is 16384"},
		"expired, foreign key": {sign(otherKey, nil, object{"exp": 1}), reasonInvalid},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			w.serve(keysOf(jwkOf(ecKey, nil), jwkOf(rsaKey, object{"kid": "r"}), jwkOf(edKey, object{"kid": "e"})))
			w.answers(c.token, c.want)
		})
	}
}

func TestSecret(t *testing.T) {
	w := newWorld(t, useSecret)
	p := w.accepts(sign([]byte(testSecret), nil, nil))
	if p.Issuer != "shop" || p.Name != "u1" || !p.Restricted() || len(p.Scopes) > 0 || p.Limits.Rate != 5 || !p.Expires.Equal(epoch.Add(48*time.Hour)) {
		t.Errorf("the principal is %+v", p)
	}
	w.refuses(sign([]byte(testSecret+"x"), nil, nil), "does not match the secret")
	w.refuses(sign([]byte(testSecret), object{"alg": "HS512"}, nil), "allows only HS256")
	w.refuses(sign([]byte(testSecret), object{"alg": "none"}, nil), "allows only HS256")
	w.refuses(sign(ecKey, nil, nil), "allows only HS256")
	w.wantRequests(0)
}

func TestURLsInTokensAreIgnored(t *testing.T) {
	w, foreign := newWorld(t, nil), newWorld(t, nil)
	foreign.serve(keysOf(jwkOf(otherKey, nil)))
	url := foreign.server.URL
	w.refuses(sign(otherKey, object{"jku": url, "x5u": url}, nil), "does not match")
	w.refuses(sign(otherKey, nil, object{"iss": url}), "the configured issuers")
	foreign.wantRequests(0)
}

func FuzzAuthenticate(f *testing.F) {
	w := newWorld(f, useSecret)
	valid := sign([]byte(testSecret), nil, nil)
	signed := valid[:strings.LastIndexByte(valid, '.')+1]
	for _, seed := range []string{valid, signed, "..", "e30.e30.", sign(ecKey, nil, nil)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, token string) {
		_, err := w.set.Authenticate(t.Context(), token)
		if err == nil && strings.HasPrefix(token, signed) {
			return
		}
		if r, ok := errors.AsType[*access.Refusal](err); !ok || r.Reason != reasonInvalid || strings.ContainsAny(r.Detail, "\n\x1b") {
			t.Errorf("%q: %v", token, err)
		}
	})
}
