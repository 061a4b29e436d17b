package callers

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/views"
)

// Warnings returns a warning for each key or rule that has no effect, or is probably misspelled. They are not
// errors, because a refused configuration would delay the revocation of another key.
func Warnings(cfg *config.Config, defs []*views.Definition, now time.Time) (warnings []string) {
	warn := func(setting, text string) { warnings = append(warnings, cfg.Problem(setting, text).Error()) }
	if cfg.Access == nil {
		return nil
	}
	names := scopeNames(cfg, defs)
	keys, _, _ := cfg.Access.Resolve()
	hasAdmin := !cfg.HTTP.Token.IsZero()
	for _, key := range keys {
		p, at := key.Principal, "access.keys."+key.Principal.Name
		for _, scope := range p.Scopes {
			if text := unknownScope(scope, names); text != "" {
				warn(at+".scopes", text)
			}
		}
		if !p.Expires.IsZero() && !now.Before(p.Expires) {
			warn(at+".expires", "the key has expired; remove it, or set a later time")
		} else {
			hasAdmin = hasAdmin || p.Has(access.Admin)
		}
	}
	if !hasAdmin {
		warn("access", "no caller has the scope admin, so only SIGHUP can apply a change; set http.token, or add a key with that scope")
	}
	return append(warnings, unknownClaims(cfg.Access, defs)...)
}

// ownClaims returns the names of the claims that keys and issuers give without a view.
func ownClaims(section *config.Access) (names []string) {
	for _, key := range section.Keys {
		names = slices.AppendSeq(names, maps.Keys(key.Claims))
	}
	for _, issuer := range section.Issuers {
		names = slices.AppendSeq(names, maps.Keys(issuer.Claims))
	}
	return names
}

var claimPattern = regexp.MustCompile(`(?:^|[^.\w'"])user\.(\w+)`)

// unknownClaims returns a warning for each claim that a rule names, and that no key and no issuer has.
func unknownClaims(section *config.Access, defs []*views.Definition) (warnings []string) {
	known := ownClaims(section)
	for _, from := range claimsFrom(section) {
		known = append(known, from.Claims...)
	}
	slices.Sort(known)
	for _, def := range defs {
		for _, rule := range def.Rules() {
			expressions := rule.When
			for _, condition := range rule.Compared() {
				expressions += " " + condition.Expression
			}
			for _, m := range claimPattern.FindAllStringSubmatch(expressions, -1) {
				text := fmt.Sprintf("rule %s of view %s uses user.%s, which is in the claims of no key and no issuer", rule.Name, def.Name, m[1])
				if near, ok := diag.Nearest(m[1], known); ok {
					text += fmt.Sprintf("; did you mean %q?", near)
				}
				if !slices.Contains(known, m[1]) && !slices.Contains(warnings, text) {
					warnings = append(warnings, text)
				}
			}
		}
	}
	return warnings
}

// RuleWarnings returns the compiler's warnings for the views that have rules, such as a rule that hides later ones.
func RuleWarnings(defs []*views.Definition, compiled []*views.View) (warnings []string) {
	declared := declaredRules(defs)
	for _, v := range compiled {
		if declared[v.Name()] == nil {
			continue
		}
		for _, warning := range v.Warnings() {
			warnings = append(warnings, warning.Error())
		}
	}
	return warnings
}

// scopeNames returns the names that scopes can have, by their kind.
func scopeNames(cfg *config.Config, defs []*views.Definition) map[access.Scope][]string {
	names := map[access.Scope][]string{access.Events: slices.Sorted(maps.Keys(cfg.Events.Consumers))}
	for _, name := range names[access.Events] {
		if cfg.Events.Consumers[name].Queue != nil {
			names[access.Queue] = append(names[access.Queue], name)
		}
	}
	for _, def := range defs {
		names[access.Read] = append(names[access.Read], def.Name)
	}
	return names
}

// scopeNouns maps each kind of scope that names a configured object to the word for that object.
var scopeNouns = map[access.Scope]string{access.Read: "view", access.Queue: "queue", access.Events: "consumer"}

// unknownScope returns a message if a scope names something that is not configured, or "".
func unknownScope(scope access.Scope, names map[access.Scope][]string) string {
	kind, name := scope.Split()
	noun := scopeNouns[kind]
	if noun == "" || name == "" || slices.Contains(names[kind], name) {
		return ""
	}
	text := fmt.Sprintf("%q names no configured %s", scope, noun)
	if near, ok := diag.Nearest(name, names[kind]); ok {
		return fmt.Sprintf("%s; did you mean %q?", text, kind.Of(near))
	}
	return text + "; correct the name, or remove the scope"
}
