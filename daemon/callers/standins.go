package callers

import (
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	accessrules "github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/views"
)

// StandIns has the earlier definitions that end users read until their files are built: their digests, by view.
//
// Usually a changed claim or compared field gives 503 until it is built. It does not if the file was only corrected after
// a rename, so that the field has the same values.
type StandIns map[string]string

// StandInsOf returns those of the served views that stand in for the compiled files.
func StandInsOf(section *config.Access, files, served []*views.View) StandIns {
	found := StandIns{}
	for _, file := range files {
		paths := slices.Concat(ComparedFields(file.Declared()), claimedFields(section)[file.Name()])
		for _, was := range served {
			if was.Name() == file.Name() && was.Source() != file.Source() && len(paths) > 0 && file.Reduced(paths).Respells(was.Reduced(paths)) {
				found[was.Name()] = accessrules.DigestOf(was.Declared())
			}
		}
	}
	return found
}

// StandsIn reports whether a definition is the stand-in of its view.
func (a *Control) StandsIn(def *views.Definition) bool {
	digest := (*a.standIns.Load())[def.Name]
	return digest != "" && digest == accessrules.DigestOf(def)
}

// ComparedFields returns the paths that the rules of a definition compare.
func ComparedFields(def *views.Definition) (paths []string) {
	for _, rule := range def.Rules() {
		for _, condition := range rule.Compared() {
			paths = append(paths, condition.Field)
		}
	}
	return paths
}
