package callers

import (
	"strings"

	"github.com/lanternist/lanternist/views/plan"
)

// OriginsObject is the name of http.cors among the access objects of a plan.
const OriginsObject = "http.cors"

// SetOrigins replaces the entries of http.cors.
func (a *Control) SetOrigins(entries []string) { a.origins.Store(&entries) }

// Origins returns the entries of http.cors that are in force. They must not be changed.
func (a *Control) Origins() []string { return *a.origins.Load() }

func describeOrigins(entries []string) []plan.Object {
	if len(entries) == 0 {
		return nil
	}
	return []plan.Object{{Name: OriginsObject, Settings: []plan.Setting{{Name: "origins", Value: strings.Join(entries, ", ")}}}}
}
