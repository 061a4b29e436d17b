package callers

import (
	"maps"
	"slices"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
	"github.com/lanternist/lanternist/views/searchbox"
)

// tunings has the settings that concern only the searches of views, by view. They change together with the rules. It is
// immutable.
type tunings map[string]searchbox.Tuning

func tuningsOf(defs []*views.Definition) tunings {
	all := tunings{}
	for _, def := range defs {
		all[def.Name] = searchbox.NewTuning(def.Tuning())
	}
	return all
}

// IsTuned reports whether a view has settings for its searches.
func IsTuned(def *views.Definition) bool { return len(def.Tuning().Outline()) > 0 }

// TuningOf returns the settings of a view's searches.
func (a *Control) TuningOf(view string) searchbox.Tuning { return (*a.tunings.Load())[view] }

// DescribeSearches returns the synonyms and the other settings of searches that some views want.
func DescribeSearches(defs []*views.Definition) []plan.Object { return tuningsOf(defs).describe() }

// DescribeSearches returns the settings of searches that are in force.
func (a *Control) DescribeSearches() []plan.Object { return a.tunings.Load().describe() }

func (t tunings) describe() (all []plan.Object) {
	for _, view := range slices.Sorted(maps.Keys(t)) {
		o := plan.Object{Name: "search." + view}
		for _, line := range t[view].Outline() {
			addSetting(&o, line.Path, line.Text)
		}
		if len(o.Settings) > 0 {
			all = append(all, o)
		}
	}
	return all
}
