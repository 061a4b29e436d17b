package callers

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	accessrules "github.com/lanternist/lanternist/internal/access/rules"
	"github.com/lanternist/lanternist/internal/access/viewclaims"
	"github.com/lanternist/lanternist/internal/base/jsonrecord"
	"github.com/lanternist/lanternist/views"
)

// StandIns has the earlier definitions that end users read until a migration is complete: their digests, by view.
//
// Usually a changed claim or compared field gives 503 until it is built. A stand-in does not, because the rules that use
// such fields were in force with it. So it grants nothing that it has not granted before.
type StandIns map[string]string

// StandsIn reports whether a definition is the stand-in of its view.
func (a *Control) StandsIn(def *views.Definition) bool {
	digest := (*a.standIns.Load())[def.Name]
	return digest != "" && digest == accessrules.DigestOf(def)
}

// HasStandIn reports whether a view has a stand-in, which need not be served any more.
func (a *Control) HasStandIn(view string) bool { return (*a.standIns.Load())[view] != "" }

// Without returns the stand-ins of all other views.
func (s StandIns) Without(views []string) StandIns {
	rest := maps.Clone(s)
	maps.DeleteFunc(rest, func(view, _ string) bool { return slices.Contains(views, view) })
	return rest
}

// EndStandIns takes the stand-ins from some views, and keeps the rules.
func (a *Control) EndStandIns(views []string) {
	a.Together(func() {
		a.SetRules(slices.Collect(maps.Values(*a.definitions.Load())), a.standIns.Load().Without(views))
	})
}

// Grants has what was in force together. All maps are by view.
type Grants struct {
	Format      int                 `json:"format"`
	Definitions map[string][]string `json:"definitions"` // the digests of the file and of its stand-in
	Rules       map[string][]string `json:"rules"`       // a digest of each
	Claims      map[string][]string `json:"claims"`      // the fields that claims_from lists
}

const (
	keyGrants    = "deployment/grants"
	grantsFormat = 1
)

// Grants returns what is in force.
func (a *Control) Grants() Grants {
	g := Grants{grantsFormat, map[string][]string{}, map[string][]string{}, a.ClaimedFields()}
	for name, def := range *a.definitions.Load() {
		g.Definitions[name] = []string{accessrules.DigestOf(def), (*a.standIns.Load())[name]}
		for _, rule := range def.Rules() {
			g.Rules[name] = append(g.Rules[name], digestOfRule(rule))
		}
	}
	return g
}

// storeGrants stores what is in force, for the next start.
func (a *Control) storeGrants(ctx context.Context, store control.Store) error {
	if a.authority == nil {
		return nil
	}
	return jsonrecord.Write(ctx, store, keyGrants, a.Grants())
}

// ReadGrants returns what was last in force. The result allows no stand-in if that is not known.
func ReadGrants(ctx context.Context, store control.Store) (g Grants, err error) {
	_, err = jsonrecord.Read(ctx, store, keyGrants, grantsFormat, &g)
	return g, err
}

// StandIns returns those of the served definitions that can stand in for the next files. For the others that end users
// could read so far, it returns the reasons, by view.
func (g Grants) StandIns(section *config.Access, files, served []*views.Definition) (found StandIns, problems map[string][]string) {
	found, problems = StandIns{}, map[string][]string{}
	for _, def := range served {
		digest := accessrules.DigestOf(def)
		i := slices.IndexFunc(files, func(file *views.Definition) bool { return file.Name == def.Name })
		if section == nil || i < 0 || digest == "" || !slices.Contains(g.Definitions[def.Name], digest) {
			continue
		}
		if problems[def.Name] = g.conflicts(claimedFields(section), files, files[i], def); len(problems[def.Name]) == 0 {
			found[def.Name] = digest
		}
	}
	return found, problems
}

// conflicts returns each new use of a field that a file defines differently than the served definition.
func (g Grants) conflicts(claimed map[string][]string, files []*views.Definition, file, served *views.Definition) (problems []string) {
	add := func(user, field string) {
		problems = append(problems, fmt.Sprintf("%s is new or has changed, and uses the field %s of view %s, which waits for a migration; "+
			"run `lanternist apply --prepare` before the migration, and `lanternist apply` after it", user, field, file.Name))
	}
	drift := file.Drift(served)
	for _, rule := range file.Rules() {
		for _, condition := range rule.Compared() {
			switch {
			case !slices.Contains(drift.Compared, condition.Field):
			case g.isNew(file.Name, rule):
				add("rule "+rule.Name, condition.Field)
			case g.readsNewClaim(rule, claimed):
				add("the claims_from of rule "+rule.Name, condition.Field)
			}
		}
	}
	changed, declared := viewclaims.ChangedFields(file, served), viewclaims.ChangedFields(file, &views.Definition{})
	for _, field := range claimed[file.Name] {
		switch {
		case !slices.Contains(changed, field):
		case !slices.Contains(declared, field):
			problems = append(problems, fmt.Sprintf("claims_from lists the field %s, which %s lacks; add it to the view, or remove it there", field, file.File))
		case !slices.Contains(g.Claims[file.Name], field):
			add("claims_from", field)
		default:
			for _, user := range g.newUsersOf(field, files) {
				add(user, field)
			}
		}
	}
	slices.Sort(problems)
	return slices.Compact(problems)
}

// newUsersOf names the new rules that read a claim.
func (g Grants) newUsersOf(claim string, files []*views.Definition) (users []string) {
	for _, file := range files {
		for _, rule := range g.newRules(file) {
			if readsClaim(rule, claim) {
				users = append(users, fmt.Sprintf("rule %s of view %s", rule.Name, file.Name))
			}
		}
	}
	return users
}

func readsClaim(rule views.Rule, claim string) bool {
	return regexp.MustCompile(`user(\W|\\[nt])+` + regexp.QuoteMeta(claim) + `\W`).Match(textOfRule(rule))
}

func (g Grants) newRules(file *views.Definition) []views.Rule {
	return slices.DeleteFunc(slices.Clone(file.Rules()), func(r views.Rule) bool { return !g.isNew(file.Name, r) })
}

func (g Grants) isNew(view string, r views.Rule) bool {
	return !slices.Contains(g.Rules[view], digestOfRule(r))
}

// readsNewClaim reports whether a rule reads a claim that its view did not give before.
func (g Grants) readsNewClaim(rule views.Rule, claimed map[string][]string) bool {
	for view, fields := range claimed {
		if slices.ContainsFunc(fields, func(field string) bool { return !slices.Contains(g.Claims[view], field) && readsClaim(rule, field) }) {
			return true
		}
	}
	return false
}

func textOfRule(r views.Rule) []byte {
	text, _ := json.Marshal(r) // texts and booleans do not fail
	return text
}

func digestOfRule(r views.Rule) string { return fmt.Sprintf("%.16x", sha256.Sum256(textOfRule(r))) }
