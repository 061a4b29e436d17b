package engine

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/plan"
)

// describeObject returns an object that is built from the settings with some names, those below them, and its entry in
// projectors.overrides.
func describeObject(cfg *config.Config, name string, settingNames ...string) (plan.Object, error) {
	narrow := *cfg
	narrow.Projectors.Overrides = nil
	if policy, ok := cfg.Projectors.Overrides[name]; ok {
		narrow.Projectors.Overrides = map[string]config.Policy{name: policy}
	}
	isOther := func(setting string) bool {
		return !strings.HasPrefix(setting, "projectors.overrides.") && !slices.ContainsFunc(settingNames, func(name string) bool {
			return setting == name || strings.HasPrefix(setting, name+".") || strings.HasPrefix(setting, name+"[")
		})
	}
	all, err := settings(&narrow)
	o := plan.Object{Name: name, Secrets: narrow.SecretDigests()}
	o.Settings = append([]plan.Setting{}, slices.DeleteFunc(all, func(s plan.Setting) bool { return isOther(s.Name) })...)
	maps.DeleteFunc(o.Secrets, func(setting, _ string) bool { return isOther(setting) })
	return o, err
}

// describeWanted returns the objects of a configuration, ordered by name.
func describeWanted(cfg *config.Config) ([]plan.Object, error) {
	all := []plan.Object{}
	var errs []error
	for _, k := range kinds() {
		if k.describe != nil {
			some, err := k.describe(cfg)
			all, errs = append(all, some...), append(errs, err)
		}
	}
	slices.SortFunc(all, func(a, b plan.Object) int { return strings.Compare(a.Name, b.Name) })
	return all, errors.Join(errs...)
}

// describeDefinitions returns wanted objects, ordered by name. Unlike describeWanted, it has the folds with the contracts
// of the start.
func describeDefinitions(wanted []deployedObject) []plan.Object {
	all := []plan.Object{}
	for _, o := range wanted {
		all = append(all, o.wanted.Object)
	}
	slices.SortFunc(all, func(a, b plan.Object) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// adoptSettings returns a copy of the configuration of a state with those settings of next that belong to objects.
func adoptSettings(now *state, next *config.Config) *config.Config {
	merged := *now.config
	overrides := map[string]config.Policy{}
	for name, policy := range merged.Projectors.Overrides {
		if now.object(name).kind == nil {
			overrides[name] = policy
		}
	}
	for _, k := range kinds() {
		if k.adopt == nil {
			continue
		}
		if k.adopt(&merged, next); k.names == nil {
			continue
		}
		for _, name := range k.names(next) {
			if policy, ok := next.Projectors.Overrides[name]; ok {
				overrides[name] = policy
			}
		}
	}
	merged.Projectors.Overrides = overrides
	return &merged
}

// describeObjects returns the objects that are open or kept, without their backlogs. It returns nil before the objects
// were opened.
func (s *state) describeObjects() []plan.Object {
	if s.config == nil {
		return nil
	}
	all := []plan.Object{}
	for _, o := range s.objects {
		switch {
		case o.intent.Keep:
			all = append(all, plan.Object{Name: o.name, Kept: true})
		case o.open != nil && !o.intent.Remove:
			all = append(all, o.open.definition.Object)
		}
	}
	return all
}

// changes reports whether an object of a target is new, or differs from the open one.
func (t objectTarget) changes(o *plan.Object) bool {
	now := t.now.object(o.Name)
	return now.open == nil || now.wanted == nil || !now.open.definition.Same(o)
}
