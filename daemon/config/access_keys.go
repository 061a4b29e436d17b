package config

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// AccessKey is a key of a program. It has either Scopes or Claims.
type AccessKey struct {
	// SHA256 has the hashes of the valid texts of the key, in hexadecimal; several during a rotation. Required.
	SHA256 []string `yaml:"sha256"`
	// Scopes are the permissions of the key, such as monitor or queue:mail.
	Scopes []string `yaml:"scopes,omitempty"`
	// Claims restricts the key to what the rules of views grant. Rules see them as user.
	Claims map[string]any `yaml:"claims,omitempty"`
	// ClaimsFrom adds claims from a document of a view. Default none.
	ClaimsFrom *AccessClaimsFrom `yaml:"claims_from,omitempty"`
	// Expires is when the key stops working: a date, which stands for its beginning in UTC, or a time in RFC 3339.
	// Default: never.
	Expires string `yaml:"expires,omitempty"`
	// Limits bounds the requests with this key. Default: Access.Limits for a key with claims, otherwise none.
	Limits AccessLimits `yaml:"limits,omitempty"`
}

// keyHashesMost limits the hashes of one key.
const keyHashesMost = 8

// limits returns the limits in force. defaults are those of callers with claims.
func (k AccessKey) limits(defaults AccessLimits) AccessLimits {
	if k.Claims == nil {
		return k.Limits
	}
	return k.Limits.or(defaults)
}

// resolve returns the key in the form of package access. It reports each value that it cannot read.
func (k AccessKey) resolve(name string, defaults AccessLimits, report func(setting string, err error)) access.Key {
	key := access.Key{Principal: &access.Principal{Name: name, Limits: k.limits(defaults).resolve()}}
	for _, text := range k.SHA256 {
		if hash, err := access.ParseHash(text); err != nil {
			report("sha256", fmt.Errorf("%w; to get both, run: lanternist keys new NAME", err))
		} else {
			key.Hashes = append(key.Hashes, hash)
		}
	}
	for _, text := range k.Scopes {
		if scope, err := access.ParseScope(text); err != nil {
			report("scopes", err)
		} else {
			key.Principal.Scopes = append(key.Principal.Scopes, scope)
		}
	}
	if k.Claims != nil {
		key.Principal.Claims, key.Principal.ClaimsFrom = map[string]any{}, k.ClaimsFrom.resolve()
	}
	for _, claim := range slices.Sorted(maps.Keys(k.Claims)) {
		var err error
		if key.Principal.Claims[claim], err = claimValue(k.Claims[claim]); err != nil {
			report("claims."+claim, err)
		}
	}
	var err error
	if key.Principal.Expires, err = parseExpiry(k.Expires); err != nil {
		report("expires", err)
	}
	return key
}

// claimValue converts a value of YAML to the types of access.Principal.Claims.
func claimValue(v any) (_ any, err error) {
	switch v := v.(type) {
	case nil, bool, string, int64, uint64:
		return v, nil
	case int:
		return int64(v), nil
	case float64:
		if math.Abs(v) < 1<<53 { // a larger number has lost digits
			return v, nil
		}
	case []any:
		list := make([]any, len(v))
		for i, item := range v {
			if list[i], err = claimValue(item); err != nil {
				return nil, err
			}
		}
		return list, nil
	case map[string]any:
		object := make(map[string]any, len(v))
		for name, item := range v {
			if object[name], err = claimValue(item); err != nil {
				return nil, err
			}
		}
		return object, nil
	}
	return nil, errors.New("a claim has texts, numbers of up to 64 bits, true, false, lists, and mappings with names; put any other value in quotes")
}

var plainNumber = regexp.MustCompile(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?$`)

// refuseOddNumbers reports the claims that YAML reads as another number than they show. 0123 is 83, which may be the id
// of another tenant.
func (p *parser) refuseOddNumbers(n *yaml.Node, path string) {
	n = yamlfile.Resolve(n)
	if tag := n.ShortTag(); (tag == "!!int" || tag == "!!float") && strings.ContainsAny(n.Value, "0123456789") && !plainNumber.MatchString(n.Value) {
		p.add(n.Line, "%s: %s is read as another number; put it in quotes, or write it in plain digits", path, n.Value)
	}
	for _, child := range n.Content {
		if child.Kind != yaml.AliasNode || len(child.Alias.Content) == 0 { // an alias can contain itself
			p.refuseOddNumbers(child, path)
		}
	}
}

// parseExpiry returns the zero time for an empty text.
func parseExpiry(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil && t.Unix() > 0 { // the zero time would mean never
			return t.UTC(), nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is not a date or time after 1970; write 2030-06-30 or 2030-06-30T12:00:00Z", text)
}

func (p *parser) validateKeys(a *Access, token Secret) {
	if len(a.Keys) > accessKeysMost {
		p.add(p.line("access.keys"), "access.keys has %d keys; at most %d are allowed, so give end users JWTs", len(a.Keys), accessKeysMost)
		return
	}
	owners := map[access.Hash]string{access.HashOf(token.Reveal()): "http.token"}
	owners[access.HashOf("")] = "an empty text"
	for _, name := range slices.Sorted(maps.Keys(a.Keys)) {
		at, k := "access.keys."+name, a.Keys[name]
		if err := access.CheckName(name); err != nil {
			p.add(p.line(at), "access.keys: %v", err)
		}
		if p.refused[at] {
			continue
		}
		p.validateKey(at, k)
		p.validateLimits(at+".limits", k.Limits, k.limits(a.Limits))
		key := k.resolve(name, a.Limits, func(setting string, err error) { p.add(p.line(at+"."+setting), "%s.%s: %v", at, setting, err) })
		for _, hash := range key.Hashes {
			if owner, taken := owners[hash]; taken {
				p.add(p.line(at+".sha256"), "%s.sha256 repeats the hash of %s; make another key: lanternist keys new NAME", at, owner)
			}
			owners[hash] = at
		}
	}
}

// validateKey checks which settings a key has.
func (p *parser) validateKey(at string, k AccessKey) {
	switch {
	case len(k.SHA256) == 0:
		p.missing(at+".sha256", "a list with the hash of the key; to get both, run: lanternist keys new NAME")
	case len(k.SHA256) > keyHashesMost:
		p.add(p.line(at+".sha256"), "%s.sha256 has %d hashes; at most %d are allowed, so remove those that are no longer used", at, len(k.SHA256), keyHashesMost)
	}
	_, hasClaims := p.lines[at+".claims"]
	switch {
	case len(k.Scopes) > 0 && (k.Claims != nil || hasClaims):
		p.add(p.line(at+".claims"), "%s has both scopes and claims; keep scopes for a program, or claims for a caller that rules restrict", at)
	case k.ClaimsFrom != nil && k.Claims == nil && !p.refused[at+".claims"]:
		p.add(p.line(at+".claims_from"), "%s.claims_from is only for a key with claims; give it claims such as {id: 7} and no scopes, or remove claims_from", at)
	case len(k.Scopes) == 0 && k.Claims == nil && !p.refused[at+".claims"]:
		p.missing(at+".scopes", "what the key may do, for example [monitor]; or claims, for example {tenant: acme}")
	default:
		validateClaimsFrom(p, at, k.ClaimsFrom, k.Claims)
	}
	p.refuseEmpty(at+".expires", k.Expires)
}
