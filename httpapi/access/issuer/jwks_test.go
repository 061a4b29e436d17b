package issuer

import (
	"crypto"
	"encoding/base64"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// TestProviders uses the shapes of providers' key sets and tokens, with keys of its own.
func TestProviders(t *testing.T) {
	certificate := object{"x5t": "dGh1bWI", "x5c": []string{"MIIC"}}
	signing := object{"use": "sig", "alg": "RS256"}
	for name, c := range map[string]struct {
		settings Settings
		keys     []any
		key      crypto.Signer
		payload  object
		want     object
	}{
		"Supabase": {
			Settings{Issuer: "https://shop.example/auth/v1", Audience: "authenticated", Require: "!jwt.is_anonymous",
				Claims: map[string]string{"tenant": "jwt.app_metadata.tenant_id"}},
			[]any{jwkOf(ecKey, object{"alg": "ES256", "use": "sig", "ext": true, "key_ops": []string{"verify"}})}, ecKey,
			object{"aud": "authenticated", "is_anonymous": false, "app_metadata": object{"tenant_id": "acme"}, "user_metadata": object{"tenant_id": "x"}},
			object{"tenant": "acme"},
		},
		"Auth0": {
			Settings{Issuer: "https://shop.example/", Audience: "https://api.example",
				Claims: map[string]string{"tenant": "jwt.org_id", "roles": "jwt['https://shop.example/roles']"}},
			[]any{jwkOf(rsaKey, with(signing, certificate))}, rsaKey,
			object{"sub": "auth0|64f1", "aud": []string{"https://api.example", "https://shop.example/userinfo"}, "org_id": "org_1", "https://shop.example/roles": []string{"manager"}},
			object{"tenant": "org_1", "roles": []any{"manager"}},
		},
		"Keycloak": {
			Settings{Issuer: "https://shop.example/realms/shop", Audience: "api", Require: "jwt.typ == 'Bearer'",
				Claims: map[string]string{"roles": "jwt.realm_access.roles"}},
			[]any{jwkOf(rsaKey, object{"kid": "b", "use": "enc", "alg": "RSA-OAEP"}), jwkOf(rsaKey, with(signing, object{"x5t#S256": "dGh1bWI"}))}, rsaKey,
			object{"aud": []string{"api", "account"}, "typ": "Bearer", "nbf": 0, "realm_access": object{"roles": []string{"member"}}},
			object{"roles": []any{"member"}},
		},
		"Cognito": {
			Settings{Issuer: "https://shop.example/eu-west-1_abc", Require: "jwt.token_use == 'access' && jwt.client_id == 'abc'",
				Claims: map[string]string{"roles": "jwt['cognito:groups']"}},
			[]any{jwkOf(rsaKey, with(signing, object{"kid": "id+token/key="})), jwkOf(rsaKey, signing)}, rsaKey,
			object{"aud": nil, "token_use": "access", "client_id": "abc", "cognito:groups": []string{"staff"}},
			object{"roles": []any{"staff"}},
		},
		"Entra": {
			Settings{Issuer: "https://shop.example/9188/v2.0", Audience: "6e74", Claims: map[string]string{"id": "jwt.oid", "scopes": "jwt.scp.split(' ')"}},
			[]any{jwkOf(rsaKey, with(certificate, object{"use": "sig", "issuer": "https://shop.example/{tenantid}/v2.0"}))}, rsaKey,
			object{"aud": "6e74", "oid": "690", "scp": "read write"},
			object{"id": "690", "scopes": []any{"read", "write"}},
		},
		"Firebase": {
			Settings{Issuer: "https://shop.example/my-project", Audience: "my-project", Claims: map[string]string{"tenant": "jwt.firebase.tenant"}},
			[]any{jwkOf(rsaKey, signing)}, rsaKey,
			object{"aud": "my-project", "iat": epoch.Unix() + 1, "firebase": object{"tenant": "t-1", "identities": object{}}},
			object{"tenant": "t-1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, func(s *Settings) { c.settings.JWKS = s.JWKS; *s = c.settings })
			payload := object{"iss": c.settings.Issuer}
			maps.Copy(payload, c.payload)
			w.serve(keysOf(c.keys...))
			p := w.accepts(sign(c.key, nil, payload))
			if !reflect.DeepEqual(p.Claims, c.want) {
				t.Errorf("the claims are %v, want %v", p.Claims, c.want)
			}
		})
	}
}

func TestKeys(t *testing.T) {
	n := rsaKey.N.Bytes()
	short := newECKey()
	for must(short.PublicKey.Bytes())[1] != 0 {
		short = newECKey()
	}
	for name, c := range map[string]struct {
		key     crypto.Signer
		changes object
		want    string
	}{
		"no kid":             {rsaKey, object{"kid": nil}, ""},
		"null members":       {rsaKey, object{"alg": json.RawMessage("null"), "crv": json.RawMessage("null"), "key_ops": []string{}}, ""},
		"padding":            {rsaKey, object{"n": base64.URLEncoding.EncodeToString(n)}, ""},
		"standard base64":    {rsaKey, object{"n": base64.StdEncoding.EncodeToString(n)}, ""},
		"sign byte":          {rsaKey, object{"n": b64(append([]byte{0}, n...)), "e": "AAEAAQ"}, ""},
		"short coordinate":   {short, object{"x": b64(must(short.PublicKey.Bytes())[2:33])}, ""},
		"use enc":            {ecKey, object{"use": "enc", "alg": "ES256"}, "not meant for verifying"},
		"key_ops encrypt":    {rsaKey, object{"key_ops": []string{"encrypt"}}, "not meant for verifying"},
		"another algorithm":  {rsaKey, object{"alg": "RS512"}, `the key "a" is for RS512`},
		"private key":        {ecKey, object{"d": "AQ"}, "its private part is published"},
		"symmetric key":      {rsaKey, object{"kty": "oct", "k": "AQ"}, `its type "oct" is not supported`},
		"secp256k1":          {ecKey, object{"crv": "secp256k1"}, `its type "EC secp256k1" is not supported`},
		"small modulus":      {rsaKey, object{"n": b64(n[:128])}, "it has 1024 bits"},
		"huge modulus":       {rsaKey, object{"n": b64(slices.Repeat(n, 5))}, "RSA modulus size"},
		"exponent 1":         {rsaKey, object{"e": "AQ"}, "bad e value"},
		"huge exponent":      {rsaKey, object{"e": "AQAAAAAAAQAB"}, "bad e value"},
		"even exponent":      {rsaKey, object{"e": "BA"}, "not a valid exponent"},
		"only a certificate": {rsaKey, object{"n": nil, "x5c": []string{"MIIC"}}, "missing n/e"},
		"n is a number":      {rsaKey, object{"n": 5}, `the key "a" cannot be used`},
		"not on the curve":   {ecKey, object{"y": "AQ"}, "not on declared curve"},
		"huge coordinate":    {ecKey, object{"y": b64(n)}, "wrong length for y"},
		"short Ed25519 key":  {edKey, object{"x": "AQ"}, "Ed25519"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			unknown := object{"kid": "q", "kty": "AKP", "alg": "ML-DSA-65", "pub": "AAAA"}
			w.serve(keysOf(unknown, "text", nil, jwkOf(c.key, c.changes), jwkOf(otherKey, object{"kid": "b"})))
			w.answers(sign(c.key, nil, nil), c.want)
			w.accepts(sign(otherKey, object{"kid": "b"}, nil))
		})
	}
}

func TestSeveralKeysFit(t *testing.T) {
	w := newWorld(t, nil)
	w.serve(keysOf(jwkOf(rsaKey, nil), jwkOf(otherKey, nil), jwkOf(ecKey, nil)))
	w.accepts(sign(ecKey, nil, nil))
	w.refuses(sign(edKey, object{"kid": nil}, nil), "the issuer has no key for EdDSA")

	w = newWorld(t, nil)
	w.serve(keysOf(append(slices.Repeat([]any{jwkOf(otherKey, object{"kid": "b"})}, maxCandidates), jwkOf(ecKey, nil))...))
	w.accepts(sign(ecKey, nil, nil))
	w.refuses(sign(ecKey, object{"kid": nil}, nil), "11 keys could have signed it")
}

func TestAnswersThatAreNoKeySet(t *testing.T) {
	for body, want := range map[string]string{
		"":                                       "not a JWKS",
		"<html>Log in</html>":                    "not a JWKS",
		`{"keys":null}`:                          "not a JWKS",
		`{"kty":"RSA"}`:                          "not a JWKS",
		`{"a":"-----BEGIN CERTIFICATE-----\nM"}`: "the answer has certificates",
		keysOf(make([]any, maxKeys+1)...):        "the limit is 1000",
		keysOf(jwkOf(ecKey, nil)) + strings.Repeat(" ", maxDocumentBytes): "more than 1048576 bytes",
	} {
		w := newWorld(t, nil)
		w.serve(body)
		w.cannotCheck(sign(ecKey, nil, nil), want)
	}
}
