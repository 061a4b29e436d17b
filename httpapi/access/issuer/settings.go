package issuer

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/internal/expr"
)

// minSecretBytes is the size of the hash of HS256, which RFC 7518 requires of its keys.
const minSecretBytes = 32

// Settings describes an issuer of JWTs. Without JWKS and Secret, its keys are found by OIDC discovery.
type Settings struct {
	Name     string            // the name in the configuration
	Issuer   string            // must equal the iss of tokens
	Audience string            // must be in the aud of tokens; may be empty if Require is set
	JWKS     string            // the URL of the key set
	CAFile   string            // the PEM file of the authorities that fetches trust; empty for the system's
	Secret   string            // the shared secret, for HS256
	Require  string            // a CEL condition over jwt that tokens must meet; may be empty
	Claims   map[string]string // CEL expressions over jwt, whose results rules see as user

	ClaimsFrom *access.ClaimsFrom // for the principals; may be nil
}

// Problem is a mistake in the settings of an issuer.
type Problem struct {
	Issuer  string // Settings.Name
	Setting string // such as "jwks" or "claims.tenant"
	Message string
}

// Error implements error.
func (p Problem) Error() string {
	return fmt.Sprintf("access.issuers.%s.%s: %s", p.Issuer, p.Setting, p.Message)
}

// Check returns all mistakes in the settings. It uses no network.
func Check(settings []Settings) []Problem {
	_, problems := compile(settings)
	return problems
}

// issuer is the compiled form of Settings.
type issuer struct {
	Settings
	require *expr.Program // may be nil
	claims  map[string]*expr.Program
	keys    *keyCache // nil with a secret
}

// compile returns the issuers by their iss, without key caches.
func compile(settings []Settings) (issuers map[string]*issuer, problems []Problem) {
	issuers = map[string]*issuer{}
	for _, s := range settings {
		report := func(setting, message string) { problems = append(problems, Problem{s.Name, setting, message}) }
		switch other := issuers[s.Issuer]; {
		case s.Issuer == "":
			report("issuer", "it is missing; set it to the iss of the tokens")
		case other != nil:
			report("issuer", fmt.Sprintf("%s has the same; use one entry, and accept several audiences with require", other.Name))
		}
		if s.Audience == "" && s.Require == "" {
			report("audience", "it is missing; set it to the aud of the tokens, or check another claim with require")
		}
		s.checkKeys(report)
		i := &issuer{Settings: s, claims: map[string]*expr.Program{}}
		if s.Require != "" {
			i.require = compileCondition(s.Require, func(message string) { report("require", message) })
		}
		for _, name := range slices.Sorted(maps.Keys(s.Claims)) {
			i.claims[name] = compileExpression(s.Claims[name], func(message string) { report("claims."+name, message) })
		}
		issuers[s.Issuer] = i
	}
	return issuers, problems
}

// checkKeys checks the settings that say where keys come from.
func (s Settings) checkKeys(report func(setting, message string)) {
	switch {
	case s.Secret != "" && s.JWKS != "":
		report("secret", "it cannot be combined with jwks; remove one of them")
	case s.Secret != "" && s.CAFile != "":
		report("ca_file", "it has no effect with secret, because no keys are fetched; remove one of them")
	case strings.Contains(s.Secret, "-----BEGIN") || strings.Contains(s.Secret, `"kty"`):
		report("secret", "this is a PEM or JWK key, not a shared secret; set jwks to the URL of the public keys instead")
	case s.Secret != "":
		if len(s.Secret) < minSecretBytes {
			report("secret", fmt.Sprintf("it must have at least %d bytes; create one with: openssl rand -hex 32", minSecretBytes))
		}
	case s.JWKS != "":
		if _, err := parseURL(s.JWKS); err != nil {
			report("jwks", err.Error())
		}
	case s.Issuer != "":
		if _, err := discoveryURL(s.Issuer); err != nil {
			report("issuer", fmt.Sprintf("without jwks or secret, it is used to discover the keys, so %v", err))
		}
	}
}
