package daemon

import (
	"errors"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/views/plan"
)

// describeWanted returns the objects of a configuration, ordered by name.
func describeWanted(cfg *config.Config) ([]plan.Object, error) {
	all := []plan.Object{}
	var errs []error
	for _, k := range kinds() {
		if k.Describe != nil {
			some, err := k.Describe(cfg)
			all, errs = append(all, some...), append(errs, err)
		}
	}
	slices.SortFunc(all, func(a, b plan.Object) int { return strings.Compare(a.Name, b.Name) })
	return all, errors.Join(errs...)
}

// describeDefinitions returns wanted objects, ordered by name.
func describeDefinitions(wanted []deployedObject) []plan.Object {
	all := []plan.Object{}
	for _, o := range wanted {
		all = append(all, o.wanted.Object)
	}
	slices.SortFunc(all, func(a, b plan.Object) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// adoptSettings returns a copy of the configuration of a state with those settings of next that belong to objects, and
// with its view files.
func adoptSettings(now *state, next *config.Config) *config.Config {
	merged := *now.config
	merged.Views.Files, merged.Texts.Views, merged.Texts.Config = next.Views.Files, next.Texts.Views, next.Texts.Config
	overrides := map[string]config.Policy{}
	for name, policy := range merged.Projectors.Overrides {
		if now.object(name).kind == nil {
			overrides[name] = policy
		}
	}
	for _, k := range kinds() {
		if k.Adopt == nil {
			continue
		}
		if k.Adopt(&merged, next); k.Names == nil {
			continue
		}
		for _, name := range k.Names(next) {
			if policy, ok := next.Projectors.Overrides[name]; ok {
				overrides[name] = policy
			}
		}
	}
	merged.Projectors.Overrides = overrides
	return &merged
}

// DescribeObjects returns the objects that are open or kept, without their backlogs. It returns nil before the objects
// were opened.
func (s *state) DescribeObjects() []plan.Object {
	if s.config == nil {
		return nil
	}
	all := []plan.Object{}
	for _, o := range s.objects {
		switch {
		case o.intent.Keep:
			all = append(all, plan.Object{Name: o.name, Kept: true})
		case o.open != nil && !o.intent.Remove:
			all = append(all, o.open.Definition.Object)
		}
	}
	return all
}
