package callers

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/issuer"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// shownHashDigits is how much of a key's hash a plan shows.
const shownHashDigits = 8

// Describe returns the origins, keys, issuers, limits and rules that a configuration wants.
func Describe(cfg *config.Config, defs []*views.Definition) []plan.Object {
	return append(describeOrigins(cfg.HTTP.CORS), describeAccess(cfg.Access, ruleSetsOf(defs))...)
}

func describeAccess(section *config.Access, sets ruleSets) (all []plan.Object) {
	keys, issuers, limits := section.Resolve()
	for _, s := range issuers {
		s.CAFile = section.Issuers[s.Name].CAFile // as written: the resolved path depends on the working directory
		all = append(all, describeIssuer(s))
	}
	for _, key := range keys {
		all = append(all, describeKey(key))
	}
	if section != nil {
		o := plan.Object{Name: "limits", Settings: []plan.Setting{{Name: "limits", Value: limitsText(limits)}}}
		if bound := section.Staleness(); bound != config.DefaultMaxStaleness {
			addSetting(&o, "max_staleness", bound.String())
		}
		all = append(all, o)
	}
	for _, view := range slices.Sorted(maps.Keys(sets)) {
		o := plan.Object{Name: "rules." + view}
		for _, line := range views.RulesOutline(sets[view].Set().Declared()) {
			addSetting(&o, line.Path, line.Text)
		}
		all = append(all, o)
	}
	return all
}

func describeKey(key access.Key) plan.Object {
	p := key.Principal
	var hashes, scopes []string
	for _, hash := range key.Hashes {
		hashes = append(hashes, hash.String()[:shownHashDigits]+"…")
	}
	for _, scope := range p.Scopes {
		scopes = append(scopes, string(scope))
	}
	o := plan.Object{Name: "key." + p.Name, Secrets: map[string]string{"sha256": fmt.Sprint(key.Hashes)}}
	addSetting(&o, "sha256", strings.Join(hashes, ", "))
	addSetting(&o, "scopes", strings.Join(scopes, ", "))
	if p.Restricted() {
		claims, _ := json.Marshal(p.Claims) // config admits only values of JSON
		addSetting(&o, "claims", string(claims))
		addClaimsFrom(&o, p.ClaimsFrom)
	}
	if !p.Expires.IsZero() {
		addSetting(&o, "expires", p.Expires.Format(time.RFC3339))
	}
	if p.Limits != (access.Limits{}) {
		addSetting(&o, "limits", limitsText(p.Limits))
	}
	return o
}

func describeIssuer(s issuer.Settings) plan.Object {
	o := plan.Object{Name: "issuer." + s.Name, Secrets: map[string]string{"jwks": s.JWKS}}
	addSetting(&o, "issuer", s.Issuer)
	addSetting(&o, "audience", s.Audience)
	addSetting(&o, "jwks", secret.MaskURLs(s.JWKS))
	addSetting(&o, "ca_file", s.CAFile)
	addSetting(&o, "require", s.Require)
	if s.Secret != "" {
		addSetting(&o, "secret", "****")
		o.Secrets["secret"] = fmt.Sprintf("%x", sha256.Sum256([]byte(s.Secret)))
	}
	for _, claim := range slices.Sorted(maps.Keys(s.Claims)) {
		addSetting(&o, "claims."+claim, s.Claims[claim])
	}
	addClaimsFrom(&o, s.ClaimsFrom)
	return o
}

func addClaimsFrom(o *plan.Object, from *access.ClaimsFrom) {
	if from != nil {
		addSetting(o, "claims_from.view", from.View)
		addSetting(o, "claims_from.id", from.ID)
		addSetting(o, "claims_from.claims", strings.Join(from.Claims, ", "))
	}
}

// addSetting adds a setting unless it is empty.
func addSetting(o *plan.Object, name, value string) {
	if value != "" {
		o.Settings = append(o.Settings, plan.Setting{Name: name, Value: value})
	}
}

func limitsText(l access.Limits) string {
	return fmt.Sprintf("rate %.0f, burst %d, concurrent %d, live %d", l.Rate, l.Burst, l.Concurrent, l.Live)
}

// RemovalWarning returns the warning for a change that removes the access section.
func RemovalWarning(cfg *config.Config) string {
	const revoked = "the access section is removed, so no key and no JWT is valid any longer"
	if cfg.HTTP.Token.IsZero() {
		return revoked + "; the API refuses every caller until a restart, and after it admits every caller on this machine"
	}
	return revoked + "; only http.token is"
}
