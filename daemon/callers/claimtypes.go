package callers

import (
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/views"
)

// TypeWarnings returns a warning for each part of a rule that cannot work with the type of its claim or its field.
func TypeWarnings(cfg *config.Config, defs []*views.Definition, compiled []*views.View) (warnings []string) {
	if cfg.Access == nil {
		return nil
	}
	declared, claims := declaredRules(defs), claimTypes(cfg.Access, compiled)
	for _, v := range compiled {
		warnings = append(warnings, rules.New(declared[v.Name()]).TypeWarnings(v, claims)...)
	}
	return warnings
}

// claimTypes returns the types of the claims that only views give. A claim may have any value if its views disagree.
func claimTypes(section *config.Access, compiled []*views.View) map[string]rules.ClaimType {
	claims, listed, own := map[string]rules.ClaimType{}, claimedFields(section), ownClaims(section)
	for _, v := range compiled {
		for _, f := range v.Fields() {
			if !slices.Contains(listed[v.Name()], f.Name) || slices.Contains(own, f.Name) {
				continue
			}
			t := rules.ClaimTypeOf(&f)
			if other, seen := claims[f.Name]; seen && other != t {
				t = rules.ClaimType{}
			}
			claims[f.Name] = t
		}
	}
	return claims
}
