package engine

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/access"
	"github.com/lanternist/lanternist/suggest"
	"github.com/lanternist/lanternist/views"
)

// AccessWarnings returns the keys and rules that do not do what they seem to. None of them admits a caller, so none
// refuses a configuration: a warning must not delay the revocation of another key.
func AccessWarnings(cfg *config.Config, defs []*views.Definition, now time.Time) (warnings []string) {
	warn := func(setting, text string) { warnings = append(warnings, cfg.Problem(setting, text).Error()) }
	if cfg.Access == nil {
		for _, view := range slices.Sorted(maps.Keys(ruleSetsOf(defs))) {
			warnings = append(warnings, fmt.Sprintf("the rules of view %s restrict no caller, because %s has no access section; "+
				"add one with an issuer, or with keys that have claims", view, cfg.File))
		}
		return warnings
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

// scopeNouns has what the name of a scope stands for, where a configuration declares that.
var scopeNouns = map[access.Scope]string{access.Read: "view", access.Queue: "queue", access.Events: "consumer"}

// unknownScope returns a message if a scope names something that is not configured, or "".
func unknownScope(scope access.Scope, names map[access.Scope][]string) string {
	kind, name := scope.Split()
	noun := scopeNouns[kind]
	if noun == "" || name == "" || slices.Contains(names[kind], name) {
		return ""
	}
	text := fmt.Sprintf("%q names no configured %s", scope, noun)
	if near, ok := suggest.Nearest(name, names[kind]); ok {
		return fmt.Sprintf("%s; did you mean %q?", text, kind.Of(near))
	}
	return text + "; correct the name, or remove the scope"
}
