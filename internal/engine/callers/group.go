package callers

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/access/viewclaims"
	"github.com/lanternist/lanternist/views"
)

// Change is a view whose file differs from the definition that readers see.
type Change struct{ File, Served *views.Definition }

// ComparedFields returns the paths that the rules of a definition compare.
func ComparedFields(def *views.Definition) (paths []string) {
	for _, rule := range def.Rules() {
		for _, condition := range rule.Compared() {
			paths = append(paths, condition.Field)
		}
	}
	return paths
}

// changedClaims returns the claims that the change defines differently.
func (c Change) changedClaims(section *config.Access) []string {
	changed := viewclaims.ChangedFields(c.File, c.Served)
	return slices.DeleteFunc(claimedFields(section)[c.File.Name], func(field string) bool { return !slices.Contains(changed, field) })
}

// Group returns the views that must switch together, in order: those whose claims change, and those in which a rule
// compares such a claim with a field that changes, too.
func Group(section *config.Access, changes []Change) (names []string) {
	for _, giver := range changes {
		claims := giver.changedClaims(section)
		reads := func(rule views.Rule) bool {
			return slices.ContainsFunc(claims, func(claim string) bool { return readsClaim(rule, claim) })
		}
		for _, c := range changes {
			if slices.ContainsFunc(c.File.Rules(), reads) && len(c.File.Drift(c.Served).Compared) > 0 {
				names = append(names, giver.File.Name, c.File.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// OnlyRespells reports whether a compiled file has other names than a served view for what rules compare and for its
// claims, and the same values.
func OnlyRespells(section *config.Access, file, served *views.View) bool {
	paths := slices.Concat(ComparedFields(file.Declared()), claimedFields(section)[file.Name()])
	return len(paths) > 0 && file.Reduced(paths).Respells(served.Reduced(paths))
}

// WaitWarning returns a warning if the change of a file that waits concerns what end users are granted, or "".
func WaitWarning(section *config.Access, c Change) string {
	fields := slices.Concat(c.changedClaims(section), c.File.Drift(c.Served).Compared)
	if section == nil || len(fields) == 0 {
		return ""
	}
	return fmt.Sprintf("view %s switches as soon as its file fits, and access depends on its field %s; if a later migration fills that, "+
		"end users miss documents until then; to avoid it, run `lanternist apply --prepare` before the migrations, and `lanternist apply` after them", c.File.Name, fields[0])
}
