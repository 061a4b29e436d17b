package callers

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/views"
)

// claimsFrom returns each claims_from of a section, which may be nil, by its path.
func claimsFrom(section *config.Access) map[string]*config.AccessClaimsFrom {
	if section == nil {
		return nil
	}
	all := map[string]*config.AccessClaimsFrom{}
	for name, key := range section.Keys {
		if key.ClaimsFrom != nil {
			all["access.keys."+name+".claims_from"] = key.ClaimsFrom
		}
	}
	for name, issuer := range section.Issuers {
		if issuer.ClaimsFrom != nil {
			all["access.issuers."+name+".claims_from"] = issuer.ClaimsFrom
		}
	}
	return all
}

// claimedFields returns the fields that a section takes as claims, by view.
func claimedFields(section *config.Access) map[string][]string {
	fields := map[string][]string{}
	for _, from := range claimsFrom(section) {
		fields[from.View] = append(fields[from.View], from.Claims...)
	}
	return fields
}

// GivesClaims reports whether a claims_from names a view.
func GivesClaims(cfg *config.Config, view string) bool {
	return len(claimedFields(cfg.Access)[view]) > 0
}

// CheckClaims returns a problem for each view and field that a claims_from names, and that compiled lacks. A field
// that shows a dropped column is a problem, too. The views of waiting files are not checked.
func CheckClaims(cfg *config.Config, compiled []*views.View, waiting ...*views.Definition) error {
	byName := map[string]*views.View{}
	for _, v := range compiled {
		byName[v.Name()] = v
	}
	var problems []error
	add := func(at, text, name string, known []string, fix string) {
		if near, ok := diag.Nearest(name, known); ok {
			fix = fmt.Sprintf("did you mean %q?", near)
		}
		problems = append(problems, cfg.Problem(at, fmt.Sprintf("%s %q; %s", text, name, fix)))
	}
	all := claimsFrom(cfg.Access)
	for _, at := range slices.Sorted(maps.Keys(all)) {
		from := all[at]
		if slices.ContainsFunc(waiting, func(def *views.Definition) bool { return def.Name == from.View }) {
			continue
		}
		v, exists := byName[from.View]
		if !exists && from.View != "" { // package config reports an empty name
			add(at+".view", "no file declares a view", from.View, slices.Sorted(maps.Keys(byName)), "add the view, or remove claims_from")
		}
		if !exists {
			continue
		}
		known := rules.ClaimFields(v)
		for _, name := range from.Claims {
			if !slices.Contains(known, name) {
				add(at+".claims", "the documents of view "+from.View+" have no top-level field", name, known, "add it to the view, or remove it here")
			} else if column := v.DroppedColumn(name); column != "" {
				problems = append(problems, cfg.Problem(at+".claims", fmt.Sprintf("field %q of view %s shows the dropped column %s, "+
					"so these callers get 503; correct the view's file, or remove the field here and from the rules", name, from.View, column)))
			}
		}
	}
	return errors.Join(problems...)
}

// CheckDropped returns an error if a claim in force would show a dropped column in a view.
func (a *Control) CheckDropped(v *views.View) error {
	for _, field := range a.ClaimedFields()[v.Name()] {
		if column := v.DroppedColumn(field); column != "" {
			return fmt.Errorf("column %s no longer exists, and the claim %s shows it: apply the files that replace it with `lanternist apply`", column, field)
		}
	}
	return nil
}

// DefinitionOf returns the definition that a view has in the files in force, or nil.
func (a *Control) DefinitionOf(view string) *views.Definition { return (*a.definitions.Load())[view] }

// ClaimedFields returns the fields that the keys and issuers in force take as claims, by view.
// It must not be changed.
func (a *Control) ClaimedFields() map[string][]string { return *a.claimed.Load() }

// reduction is a result of OnlyClaims.
type reduction struct {
	claimed  *map[string][]string
	from, to *views.View
}

// OnlyClaims returns a view without the fields on which no claim depends. The result stays the same until the view or
// the claims change.
func (a *Control) OnlyClaims(v *views.View) *views.View {
	claimed := a.claimed.Load()
	known, _ := a.reduced.Load(v.Name())
	r, ok := known.(*reduction)
	if !ok || r.claimed != claimed || r.from != v {
		r = &reduction{claimed, v, v.Reduced((*claimed)[v.Name()])}
		a.reduced.Store(v.Name(), r)
	}
	return r.to
}

// ClaimViews returns the views that the keys and issuers in force take claims from, in order.
func (a *Control) ClaimViews() []string { return slices.Sorted(maps.Keys(a.ClaimedFields())) }

// Affected returns how the documents of another definition of a view differ for its rules or as claims, or "".
func (a *Control) Affected(other *views.Definition) string {
	var reasons []string
	if why := a.PolicyOf(other.Name).Affected(other); why != "" {
		reasons = append(reasons, why)
	}
	if field := a.changedClaim(other, a.ClaimedFields()[other.Name]); field != "" {
		reasons = append(reasons, fmt.Sprintf("claims_from lists the field %s, which that generation lacks or defines differently, "+
			"so its callers would get 503 for every view until the next apply", field))
	}
	return strings.Join(reasons, "; ")
}

// changedClaim returns one of some fields that a definition has differently than the one in force, or "".
func (a *Control) changedClaim(other *views.Definition, fields []string) string {
	if len(fields) == 0 {
		return ""
	}
	inForce := a.DefinitionOf(other.Name)
	if inForce == nil {
		return slices.Min(fields)
	}
	for _, name := range rules.ChangedFields(inForce, other) {
		if slices.Contains(fields, name) {
			return name
		}
	}
	return ""
}

// ClaimWarnings returns a warning for each view whose callers have no claims until a change has been built. It leaves
// out the present claims that check refuses, because their callers get 503 already.
func (a *Control) ClaimWarnings(cfg *config.Config, defs []*views.Definition, check func(view, field string) error) (warnings []string) {
	fields, inForce := claimedFields(cfg.Access), a.ClaimedFields()
	for _, def := range defs {
		isWithheld := func(field string) bool {
			return slices.Contains(inForce[def.Name], field) && check(def.Name, field) != nil
		}
		if field := a.changedClaim(def, slices.DeleteFunc(fields[def.Name], isWithheld)); field != "" {
			warnings = append(warnings, fmt.Sprintf("callers with claims from view %s get 503 until it is built, because its field %s is new or has changed; "+
				"to avoid that, run `lanternist apply --prepare --wait` first", def.Name, field))
		}
	}
	return warnings
}
