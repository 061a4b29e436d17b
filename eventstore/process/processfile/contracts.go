package processfile

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// UseContracts lets processes cast and label events. It returns an error for each named version that is not declared.
func UseContracts(registry *contracts.Registry, all ...*process.Process) error {
	var errs []error
	for _, p := range all {
		inferred := inferrer{}
		for _, typ := range p.AllTypes() {
			t, err := registry.Type(typ)
			if err == nil && len(t.Versions) > 1 {
				inferred[typ] = newTypeUse(t, p.DataPaths(typ))
			}
			version := p.Versions.Named[typ]
			if version == 0 {
				continue
			}
			if err == nil {
				_, err = t.Version(version)
			}
			if err != nil {
				errs = append(errs, p.Problemf(p.Versions.Line, "versions: %v; the daemon reads contracts when it starts", err))
			}
		}
		p.Versions.Cast, p.Versions.Inferred = registry.Cast, inferred
	}
	return errors.Join(errs...)
}

// CheckVersions refuses a named version to which some events cannot be cast, and each type with several versions
// for which the definition names none.
func CheckVersions(registry *contracts.Registry, p *process.Process) (refusals []diag.Problem) {
	used, read := p.AllTypes(), p.Types()
	for _, t := range registry.Types() {
		switch version := p.Versions.Named[t.Name]; {
		case len(t.Versions) < 2, !slices.Contains(used, t.Name), version > len(t.Versions): // UseContracts reports the last
		case version == 0:
			example := fmt.Sprintf("versions: {%s: %d}", t.Name, len(t.Versions))
			refusals = append(refusals, p.Problemf(p.Versions.Line, "%s has %d versions, and %s names none; "+
				"name the version that it is written for, as in %s", t.Name, len(t.Versions), p.Name, example))
		case slices.Contains(read, t.Name):
			if err := t.Gives(version); err != nil {
				refusals = append(refusals, p.Problemf(p.Versions.Line, "%s reads %s in version %d: %v", p.Name, t.Name, version, err))
			}
		}
	}
	return refusals
}
