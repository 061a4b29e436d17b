package kind

import (
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/views/plan"
)

// DescribeObject returns an object that is built from the settings with some names, those below them, and its entry in
// projectors.overrides.
func DescribeObject(cfg *config.Config, name string, settingNames ...string) (plan.Object, error) {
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
	all, err := Settings(&narrow)
	o := plan.Object{Name: name, Secrets: narrow.SecretDigests()}
	o.Settings = append([]plan.Setting{}, slices.DeleteFunc(all, func(s plan.Setting) bool { return isOther(s.Name) })...)
	maps.DeleteFunc(o.Secrets, func(setting, _ string) bool { return isOther(setting) })
	return o, err
}

// Settings returns the settings that the daemon cannot change while it runs.
func Settings(cfg *config.Config) ([]plan.Setting, error) {
	list, err := cfg.Settings()
	if err != nil {
		return nil, err
	}
	all := make([]plan.Setting, len(list))
	for i, s := range list {
		all[i] = plan.Setting(s)
	}
	return all, nil
}
