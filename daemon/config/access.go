package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/issuer"
)

// Access has the callers of the API besides HTTP.Token. With it, every caller must authenticate.
type Access struct {
	// Keys has the keys of programs, by name. Default none.
	Keys map[string]AccessKey `yaml:"keys,omitempty"`
	// Issuers has the issuers of the JWTs of end users, by name. Default none.
	Issuers map[string]AccessIssuer `yaml:"issuers,omitempty"`
	// Limits bounds each caller that has claims. Default: rate 50, burst 200, concurrent 16, live 100.
	Limits AccessLimits `yaml:"limits"`
	// MaxStaleness is how far a view may be behind the source for a caller whose rule compares rows. 0 sets no bound.
	// Default 1m; at least 5s.
	MaxStaleness *Duration `yaml:"max_staleness,omitempty"`

	dir         string // where relative paths begin
	liveDefault bool   // the file does not set Limits.Live
}

// DefaultMaxStaleness is the default of Access.MaxStaleness.
const DefaultMaxStaleness = time.Minute

// Staleness returns MaxStaleness or its default. It returns 0 for a nil section.
func (a *Access) Staleness() time.Duration {
	switch {
	case a == nil:
		return 0
	case a.MaxStaleness == nil:
		return DefaultMaxStaleness
	}
	return a.MaxStaleness.D()
}

// AccessIssuer is an issuer of JWTs.
type AccessIssuer struct {
	// Issuer is the claim iss of its tokens. Required.
	Issuer string `yaml:"issuer"`
	// Audience must be in the claim aud. Required, unless Require is set.
	Audience string `yaml:"audience,omitempty"`
	// JWKS is the URL of the issuer's public keys. Default: found by OIDC discovery.
	JWKS string `yaml:"jwks,omitempty"`
	// Secret verifies tokens that are signed with HS256; instead of JWKS. Default none.
	Secret Secret `yaml:"secret,omitempty"`
	// Require is a CEL condition over jwt that a token must meet. Default none.
	Require string `yaml:"require,omitempty"`
	// Claims has CEL expressions over jwt. Rules see their results as user. Default none.
	Claims map[string]string `yaml:"claims,omitempty"`
	// ClaimsFrom adds claims from a document of a view. Default none.
	ClaimsFrom *AccessClaimsFrom `yaml:"claims_from,omitempty"`
	// CAFile is a PEM file with the authority that signed the issuer's TLS certificate. Default the system's.
	CAFile string `yaml:"ca_file,omitempty"`
}

// AccessLimits bounds the requests of one caller. 0 sets no bound.
type AccessLimits struct {
	// Rate is the number of requests per second.
	Rate *int `yaml:"rate,omitempty"`
	// Burst is the number of requests that may arrive at once before Rate applies. With 0, it equals Rate.
	Burst *int `yaml:"burst,omitempty"`
	// Concurrent is the number of requests in flight.
	Concurrent *int `yaml:"concurrent,omitempty"`
	// Live is the number of open live queries and tickets.
	Live *int `yaml:"live,omitempty"`
}

// Limits of the section.
const (
	accessKeysMost    = 1000
	accessIssuersMost = 32
	// stalenessLeast leaves room for the intervals in which a healthy view is confirmed.
	stalenessLeast = 5 * time.Second
)

// HasDefaultLive reports whether Limits.Live is absent from the file.
func (a *Access) HasDefaultLive() bool { return a.liveDefault }

func (a *Access) setDefaults() {
	a.liveDefault = a.liveDefault || a.Limits.Live == nil
	a.MaxStaleness = new(Duration(a.Staleness()))
	a.Limits = a.Limits.or(AccessLimits{new(50), new(200), new(16), new(access.DefaultLive)})
}

// or returns the limits, with those of defaults in place of absent ones.
func (l AccessLimits) or(defaults AccessLimits) AccessLimits {
	return AccessLimits{
		cmp.Or(l.Rate, defaults.Rate), cmp.Or(l.Burst, defaults.Burst), cmp.Or(l.Concurrent, defaults.Concurrent), cmp.Or(l.Live, defaults.Live),
	}
}

func (l AccessLimits) resolve() access.Limits {
	l = l.or(AccessLimits{new(0), new(0), new(0), new(0)})
	return access.Limits{Rate: float64(*l.Rate), Burst: *l.Burst, Concurrent: *l.Concurrent, Live: *l.Live}
}

// Resolve returns the keys and issuers of a valid section, ordered by name, and the limits of JWTs. A nil section has
// none.
func (a *Access) Resolve() (keys []access.Key, issuers []issuer.Settings, limits access.Limits) {
	if a == nil {
		return nil, nil, limits
	}
	for _, name := range slices.Sorted(maps.Keys(a.Keys)) {
		keys = append(keys, a.Keys[name].resolve(name, a.Limits, func(string, error) {})) // validateKeys has reported them
	}
	return keys, a.issuers(), a.Limits.resolve()
}

func (a *Access) issuers() (all []issuer.Settings) {
	for _, name := range slices.Sorted(maps.Keys(a.Issuers)) {
		i := a.Issuers[name]
		all = append(all, issuer.Settings{
			Name: name, Issuer: i.Issuer, Audience: i.Audience, JWKS: i.JWKS, Secret: i.Secret.Reveal(), Require: i.Require, Claims: i.Claims,
			CAFile: pathFrom(a.dir, i.CAFile), ClaimsFrom: i.ClaimsFrom.resolve(),
		})
	}
	return all
}

func (p *parser) validateAccess(c *Config) {
	a := c.Access
	if a == nil {
		if line, ok := p.lines["access"]; ok && !p.refused["access"] {
			p.add(line, "access has no value; write access: {} to admit only http.token, or remove the line")
		}
		return
	}
	a.dir = c.Dir
	if c.Cluster != nil && c.HTTP.Token.IsZero() && !p.refused["http.token"] {
		p.add(p.line("access"), "access in a cluster needs a token for the requests between nodes; set http.token: ${LANTERNIST_TOKEN}")
	}
	p.validateLimits("access.limits", a.Limits, a.Limits)
	if bound := a.Staleness(); bound != 0 && bound < stalenessLeast {
		p.add(p.line("access.max_staleness"), "access.max_staleness is %v; set at least %v, or 0s for no bound", bound, stalenessLeast)
	}
	p.validateKeys(a, c.HTTP.Token)
	p.validateIssuers(a)
}

// validateLimits checks the limits at a path. inForce also has the defaults.
func (p *parser) validateLimits(at string, l, inForce AccessLimits) {
	own := l.resolve()
	p.atLeast(at+".rate", int(own.Rate), 0)
	p.atLeast(at+".burst", own.Burst, 0)
	p.atLeast(at+".concurrent", own.Concurrent, 0)
	p.atLeast(at+".live", own.Live, 0)
	if line, given := p.lines[at+".burst"]; given && own.Burst > 0 && inForce.resolve().Rate == 0 {
		p.add(line, "%s.burst has no effect without a rate; set rate, or remove burst", at)
	}
}

func (p *parser) validateIssuers(a *Access) {
	if len(a.Issuers) > accessIssuersMost {
		p.add(p.line("access.issuers"), "access.issuers has %d issuers; at most %d are allowed", len(a.Issuers), accessIssuersMost)
		return
	}
	all := a.issuers()
	for i, s := range all {
		at := "access.issuers." + s.Name
		if err := access.CheckName(s.Name); err != nil {
			p.add(p.line(at), "access.issuers: %v", err)
		}
		validateClaimsFrom(p, at, a.Issuers[s.Name].ClaimsFrom, s.Claims)
		// An empty value must not select discovery, or drop a condition.
		p.refuseEmpty(at+".secret", s.Secret)
		p.refuseEmpty(at+".jwks", s.JWKS)
		p.refuseEmpty(at+".audience", s.Audience)
		p.refuseEmpty(at+".require", s.Require)
		if p.refused[at+".secret"] {
			all[i].Secret = strings.Repeat("*", 64) // so that discovery is not checked in its place
		} else if s.Secret == "" {
			p.validateCAFile(at, a.Issuers[s.Name].CAFile, cmp.Or(s.JWKS, s.Issuer))
		}
	}
	for _, problem := range issuer.Check(all) {
		if at := strings.TrimSuffix("access.issuers."+problem.Issuer+"."+problem.Setting, "."); !p.refused[at] {
			p.add(p.line(at), "%s: %s", at, problem.Message)
		}
	}
}

// refuseEmpty reports a setting that is written without a value.
func (p *parser) refuseEmpty(path, value string) {
	if line, given := p.lines[path]; given && value == "" && !p.refused[path] {
		p.add(line, "%s is empty; give it a value, or remove it", path)
		p.refused[path] = true
	}
}
