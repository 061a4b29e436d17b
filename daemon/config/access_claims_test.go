package config

import (
	"strings"
	"testing"
)

func TestClaimsFrom(t *testing.T) {
	c, err := parseAccess(`access:
  keys:
    ann: {sha256: [HASH1], claims: {id: 9007199254740993}, claims_from: {view: members, claims: [teams]}}
  issuers:
    shop:
      issuer: https://shop.example
      audience: api
      claims: {org: jwt.org, name: jwt.sub}
      claims_from: {view: members, id: "user.org + ':' + user.name", claims: [role]}`)
	if err != nil {
		t.Fatal(err)
	}
	keys, issuers, _ := c.Access.Resolve()
	ann := keys[0].Principal
	if id, err := ann.ClaimsFrom.DocumentID(ann.Claims); id != "9007199254740993" || err != nil {
		t.Errorf("the key's document is %q: %v", id, err)
	}
	if id, err := issuers[0].ClaimsFrom.DocumentID(map[string]any{"org": "acme", "name": "bo"}); id != "acme:bo" || err != nil {
		t.Errorf("the token's document is %q: %v", id, err)
	}
	for _, value := range []any{nil, "", true, 1.5, []any{"a"}} {
		if id, err := ann.ClaimsFrom.DocumentID(map[string]any{"id": value}); err == nil {
			t.Errorf("the claim %v names the document %q", value, id)
		}
	}
}

func TestClaimsFromMistakes(t *testing.T) {
	for settings, want := range map[string]string{
		"claims: {id: 1}, claims_from: ":                                     "claims_from is empty",
		"claims: {id: 1}, claims_from: {claims: [a]}":                        "claims_from.view is missing",
		"claims: {id: 1}, claims_from: {view: m}":                            "claims_from.claims is missing",
		"claims: {id: 1}, claims_from: {view: m, claims: [a, a]}":            `has "a" twice`,
		"claims: {id: 1}, claims_from: {view: m, claims: [id]}":              `"id" is also in access.keys.k.claims`,
		"claims: {id: 1}, claims_from: {view: m, id: '', claims: [a]}":       "claims_from.id is empty",
		"claims: {id: 1}, claims_from: {view: m, id: jwt.sub, claims: [a]}":  "claims_from.id: ",
		"claims: {id: 1}, claims_from: {view: m, id: '1 == 1', claims: [a]}": "write a text or an integer",
		"claims: {name: a}, claims_from: {view: m, claims: [a]}":             "reads user.id, which is not in access.keys.k.claims",
		"scopes: [read], claims_from: {view: m, claims: [a]}":                "only for a key with claims",
	} {
		_, err := parseAccess("access: {keys: {k: {sha256: [HASH1], " + settings + "}}}")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: got %v, want one problem with %q", settings, err, want)
		}
	}
}
