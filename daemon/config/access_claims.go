package config

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/httpapi/access"
)

// AccessClaimsFrom gives a caller further claims, from one document of a view.
type AccessClaimsFrom struct {
	// View is the name of the view. Required.
	View string `yaml:"view"`
	// ID is a CEL expression over the credential's own claims. It gives the id of the document. Default user.id.
	ID string `yaml:"id,omitempty"`
	// Claims lists top-level fields of the document. Each becomes the claim of that name. Required.
	Claims []string `yaml:"claims"`
}

// viewClaimsMost limits AccessClaimsFrom.Claims.
const viewClaimsMost = 64

// resolve returns nil for a nil setting.
func (f *AccessClaimsFrom) resolve() *access.ClaimsFrom {
	if f == nil {
		return nil
	}
	from, _ := f.compile() // validateClaimsFrom has reported the mistakes
	return from
}

func (f *AccessClaimsFrom) compile() (_ *access.ClaimsFrom, mistakes []string) {
	return access.NewClaimsFrom(f.View, cmp.Or(f.ID, "user.id"), f.Claims)
}

// validateClaimsFrom checks claims_from of the key or the issuer at a path. own has its other claims.
func validateClaimsFrom[V any](p *parser, owner string, f *AccessClaimsFrom, own map[string]V) {
	at := owner + ".claims_from"
	if p.refused[at] {
		return
	}
	if f == nil {
		p.refuseEmpty(at, "")
		return
	}
	if f.View == "" {
		p.missing(at+".view", "the view that has a document for each caller")
	}
	switch {
	case len(f.Claims) == 0:
		p.missing(at+".claims", "the fields that become claims, for example [teams, role]")
	case len(f.Claims) > viewClaimsMost:
		p.add(p.line(at+".claims"), "%s.claims has %d names; at most %d are allowed", at, len(f.Claims), viewClaimsMost)
		return
	}
	names := slices.Collect(maps.Keys(own))
	for i, name := range f.Claims {
		if slices.Contains(f.Claims[:i], name) {
			p.add(p.line(at+".claims"), "%s.claims has %q twice; remove one", at, name)
		} else if slices.Contains(names, name) {
			p.add(p.line(at+".claims"), "%s.claims: %q is also in %s.claims; keep it in one of them", at, name, owner)
		}
	}
	if p.refuseEmpty(at+".id", f.ID); p.refused[at+".id"] {
		return
	}
	from, mistakes := f.compile()
	for _, mistake := range mistakes {
		p.add(p.line(at+".id"), "%s.id: %s", at, mistake)
	}
	for _, name := range slices.Compact(from.Inputs()) {
		if !slices.Contains(names, name) && !p.refused[owner+".claims"] {
			p.add(p.line(at+".id"), "%s.id reads user.%s, which is not in %s.claims; add it there, or set another id", at, name, owner)
		}
	}
}
