package relay

import (
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/expr"
)

// Impossible returns why the route can never select an event of a consumer's types, as far as that can be known. Each
// reason begins with the name of its setting.
func (r *Route) Impossible(eventTypes []string) (reasons []string) {
	if r.when != nil && r.when.isFalseFor(eventTypes) {
		reasons = append(reasons, "when matches no event: "+r.when.text+" is false for every type that the consumer reads")
	}
	if r.pattern == nil {
		return reasons
	}
	problems := r.pattern.Impossible()
	for _, path := range r.pattern.Outside(slices.Collect(maps.Keys(patternForm(&event.Envelope{})))) {
		problems = append(problems, "events have no field "+path+"; fields of the data are below detail")
	}
	for _, why := range problems {
		reasons = append(reasons, "pattern matches no event: "+why)
	}
	return reasons
}

// isFalseFor reports whether the type alone makes a condition false, for each of the types. All other variables are
// missing, so CEL returns an error if the result depends on one.
func (x *expression) isFalseFor(eventTypes []string) bool {
	if len(eventTypes) == 0 {
		eventTypes = []string{"*"}
	}
	return !slices.ContainsFunc(eventTypes, func(name string) bool {
		known := expr.Variables{}
		if !strings.HasSuffix(name, "*") {
			known["event_type"] = name
		}
		result, err := x.program.Eval(known)
		is, ok := result.Holds()
		return err != nil || is || !ok
	})
}
