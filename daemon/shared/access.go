package shared

import (
	"encoding/json"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access"
)

// SectionAccess is the section of a Digest that has keys, issuers and limits.
const SectionAccess = "access"

// digestLive stands for an absent access.limits.live. It is the first default, so that nodes of all releases get the same
// digest from the same file.
const digestLive = 20

// AccessDigest returns the hash of an access section, or "" for nil. Unlike other secrets, those of issuers are part of
// it, so that a node cannot keep one that was replaced. They have at least 32 bytes, and every token that they sign
// allows the same guesses as this hash.
func AccessDigest(section *config.Access) string {
	if section == nil {
		return ""
	}
	if section.HasDefaultLive() {
		section = new(*section)
		section.Limits.Live = new(digestLive)
	}
	keys, issuers, limits := section.Resolve()
	// The values are listed, so that a release can add a field without changing the digest.
	all := []any{limits.Rate, limits.Burst, limits.Concurrent}
	if limits.Live != digestLive {
		all = append(all, []any{"live", limits.Live})
	}
	if bound := section.Staleness(); bound != config.DefaultMaxStaleness {
		all = append(all, []any{"max_staleness", bound})
	}
	for _, key := range keys {
		p := key.Principal
		all = append(all, []any{"key", p.Name, key.Hashes, p.Scopes, p.Claims, p.Expires, p.Limits.Rate, p.Limits.Burst, p.Limits.Concurrent})
		if p.Restricted() && p.Limits.Live != limits.Live || !p.Restricted() && p.Limits.Live != 0 {
			all = append(all, []any{"live", p.Limits.Live})
		}
		all = appendClaimsFrom(all, p.ClaimsFrom)
	}
	for _, s := range issuers {
		all = append(all, []any{"issuer", s.Name, s.Issuer, s.Audience, s.JWKS, []byte(s.Secret), s.Require, s.Claims})
		all = appendClaimsFrom(all, s.ClaimsFrom)
	}
	text, _ := json.Marshal(all) // config admits only values of JSON
	return hash(text)
}

func appendClaimsFrom(all []any, from *access.ClaimsFrom) []any {
	if from == nil {
		return all
	}
	return append(all, []any{"claims_from", from.View, from.ID, from.Claims})
}
