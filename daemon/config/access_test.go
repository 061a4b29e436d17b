package config

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
)

const issuerSecret = "https://looks.like/a-url-and-has-32-bytes"

// parseAccess reads minimal, whose last line is 4, with more text. HASH1 and HASH2 stand for hashes.
func parseAccess(text string) (*Config, error) {
	text = strings.NewReplacer("HASH1", access.HashOf("one").String(), "HASH2", access.HashOf("two").String()).Replace(text)
	return Parse("l.yaml", []byte(minimal+text+"\n"), lookup(map[string]string{
		"DATABASE_URL": "postgres://h/db", "TOKEN": "one", "SECRET": issuerSecret, "EMPTY": "",
	}))
}

func TestAccess(t *testing.T) {
	c, err := parseAccess(`http: {listen: "0.0.0.0:8080"}
access:
  keys:
    mailer: {sha256: [HASH1], scopes: ["queue:mail", monitor], limits: {concurrent: 2, live: 3}}
    acme:
      sha256: [HASH2]
      claims: {tenant: 9007199254740993, roles: [a, 1], plan: {paid: true}}
      expires: 2030-06-30
      limits: {rate: 0}
  issuers:
    shop: {issuer: "https://shop.example", audience: api, secret: "${SECRET}", claims: {id: jwt.sub}}
  limits: {burst: 70}`)
	if err != nil {
		t.Fatal(err)
	}
	keys, issuers, limits := c.Access.Resolve()
	want := []access.Key{
		{Hashes: []access.Hash{access.HashOf("two")}, Principal: &access.Principal{
			Name: "acme", Expires: time.Date(2030, 6, 30, 0, 0, 0, 0, time.UTC), Limits: access.Limits{Burst: 70, Concurrent: 16, Live: 100},
			Claims: map[string]any{"tenant": int64(9007199254740993), "roles": []any{"a", int64(1)}, "plan": map[string]any{"paid": true}},
		}},
		{Hashes: []access.Hash{access.HashOf("one")}, Principal: &access.Principal{
			Name: "mailer", Scopes: []access.Scope{"queue:mail", access.Monitor}, Limits: access.Limits{Concurrent: 2, Live: 3},
		}},
	}
	if !reflect.DeepEqual(keys, want) {
		t.Errorf("the keys are %+v and %+v", keys[0].Principal, keys[1].Principal)
	}
	if len(issuers) != 1 || issuers[0].Secret != issuerSecret || limits != (access.Limits{Rate: 50, Burst: 70, Concurrent: 16, Live: 100}) {
		t.Errorf("the issuers are %+v with %+v", issuers, limits)
	}
	masked, err := c.Masked()
	if err != nil || strings.Contains(string(masked), "looks.like") || !strings.Contains(string(masked), "secret: '****'") {
		t.Errorf("masked: %v\n%s", err, masked)
	}
	settings, err := c.Settings()
	if text := fmt.Sprint(settings); err != nil || !strings.Contains(text, "{access set}") || strings.Contains(text, "access.") {
		t.Errorf("the settings that need a restart are %s: %v", text, err)
	}
}

func TestKeyWithoutClaimsIsRestricted(t *testing.T) {
	c, err := parseAccess("access: {keys: {guest: {sha256: [HASH1], claims: {}}}}")
	if err != nil {
		t.Fatal(err)
	}
	if keys, _, _ := c.Access.Resolve(); !keys[0].Principal.Restricted() {
		t.Error("the key is not restricted")
	}
}

func TestAccessProblems(t *testing.T) {
	key := func(settings string) string {
		return "access:\n  keys:\n    k:\n      " + strings.ReplaceAll(settings, "; ", "\n      ")
	}
	issuer := func(settings string) string {
		return "access:\n  issuers:\n    i:\n      issuer: https://shop.example\n      " + strings.ReplaceAll(settings, "; ", "\n      ")
	}
	const valid = "sha256: [HASH1]; scopes: [read]"
	for _, c := range [][2]string{
		{"access:", "5: access has no value; write access: {}"},
		{"access: {}\nhttp: {cors: ['*']}", `6: http.cors[0]: "*" and the section access exclude each other`},
		{"access: {}\ncluster: {node: a}\njournal: {url: 'postgres://localhost/db'}", "5: access in a cluster needs a token"},
		{"access: {limits: {live: -1}}", "5: access.limits.live is -1"},
		{"http: {live_memory: 1KiB}", "5: http.live_memory is 1KiB; it must be at least 1MiB"},
		{"access: {limits: {rate: -1}}", "5: access.limits.rate is -1"},
		{"access: {keys: {token: {sha256: [HASH1], scopes: [read]}}}", `5: access.keys: the name "token" is reserved`},
		{"access: {keys: {A.b: {sha256: [HASH1], scopes: [read]}}}", `5: access.keys: "A.b" is not a valid name`},
		{"access: {keys: {k: HASH1}}", "5: access.keys.k is a single value; want a mapping"},
		{key("scopes: [read]"), "7: access.keys.k.sha256 is missing"},
		{key("sha256: HASH1; scopes: [read]"), "8: access.keys.k.sha256 is a single value; want a list"},
		{key("sha256: [lnt_private]; scopes: [read]"), "8: access.keys.k.sha256: want the SHA-256 of a key"},
		{key("sha256: [" + access.HashOf("").String() + "]; scopes: [read]"), "8: access.keys.k.sha256 repeats the hash of an empty text"},
		{key(valid) + "\nhttp: {token: '${TOKEN}'}", "8: access.keys.k.sha256 repeats the hash of http.token"},
		{key(valid) + "\n    l: {sha256: [HASH1], scopes: [admin]}", "10: access.keys.l.sha256 repeats the hash of access.keys.k"},
		{key("sha256: [HASH1]"), "7: access.keys.k.scopes is missing"},
		{key("sha256: [HASH1]; scopes: [queue]"), `9: access.keys.k.scopes: "queue" is not a scope`},
		{key("sha256: [HASH1]; scopes: ['append:a-b']"), `9: access.keys.k.scopes: "append:a-b" matches no stream`},
		{key(valid + "; claims: {a: b}"), "10: access.keys.k has both scopes and claims"},
		{key(valid + "; claims:"), "10: access.keys.k has both scopes and claims"},
		{key("sha256: [HASH1]; claims: {day: 2030-01-01}"), "9: access.keys.k.claims.day: a claim has texts"},
		{key("sha256: [HASH1]; claims: {n: [.nan]}"), "9: access.keys.k.claims.n: a claim has texts"},
		{key("sha256: [HASH1]; claims: {n: 123456789012345678901234}"), "9: access.keys.k.claims.n: a claim has texts"},
		{key("sha256: [HASH1]; claims: {n: 0123}"), "9: access.keys.k.claims: 0123 is read as another number"},
		{key("sha256: [HASH1]; claims: {a: {b: [0, -1.5, '007', 1e3]}}"), "9: access.keys.k.claims: 1e3 is read as another number"},
		{issuer("require: ! jwt.is_anonymous"), "9: a ! before a value is dropped"},
		{key(valid + "; expires: 30d"), `10: access.keys.k.expires: "30d" is not a date`},
		{key(valid + "; expires: 0001-01-01"), `10: access.keys.k.expires: "0001-01-01" is not a date`},
		{key(valid + "; expires: '${EMPTY}'"), "10: access.keys.k.expires is empty"},
		{key(valid + "; limits: {burst: 5}"), "10: access.keys.k.limits.burst has no effect without a rate"},
		{issuer("audience: a; secret: private-and-long-enough-for-a-secret"), "10: access.issuers.i.secret holds a secret in clear text"},
		{issuer("audience: a; secret: '${EMPTY}'"), "10: access.issuers.i.secret is empty"},
		{issuer("audience: a; secret: '${NOWHERE}'"), "10: access.issuers.i.secret: the environment has no NOWHERE"},
		{issuer("audience: a; secret: '${TOKEN}'"), "10: access.issuers.i.secret: "},
		{issuer("audience: a; require: '${EMPTY}'"), "10: access.issuers.i.require is empty"},
		{issuer("audience: a; jwks: http://shop.example/keys"), "10: access.issuers.i.jwks: "},
		{issuer("audience: a; claims: {id: 'jwt.'}"), "10: access.issuers.i.claims.id: "},
		{issuer("claims: {id: jwt.sub}"), "7: access.issuers.i.audience: "},
	} {
		_, err := parseAccess(c[0])
		problems, _ := err.(Problems) //nolint:errorlint // Parse returns it unwrapped
		if len(problems) != 1 || !strings.HasPrefix(err.Error(), "l.yaml:"+c[1]) || strings.Contains(err.Error(), "private") {
			t.Errorf("%s\nwant only %q, got:\n%v", c[0], c[1], err)
		}
	}
}

func TestClientWithKeyNeedsNoToken(t *testing.T) {
	text := []byte(minimal + "http: {listen: '0.0.0.0:9', token: '${NOWHERE}'}\n")
	if _, err := parseClient("l.yaml", text, lookup(nil), false); err == nil {
		t.Error("without a key, the missing token is no problem")
	}
	if c, err := parseClient("l.yaml", text, lookup(nil), true); err != nil || c.HTTP.Listen != "0.0.0.0:9" {
		t.Errorf("with a key: %v", err)
	}
}
