package httpapi

import (
	"maps"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/httpapi/route"
)

// describeProblems adds the members of Problem and lockConflict to the schema of errors, which huma derives
// from its own type.
func describeProblems(registry huma.Registry) {
	described := registry.Map()["ErrorModel"]
	maps.Copy(described.Properties, registry.Schema(reflect.TypeFor[route.Problem](), false, "Problem").Properties)
	// The code is neither required nor an enum: a later release may have more codes.
	code := described.Properties["code"]
	for _, c := range route.Codes {
		code.Examples = append(code.Examples, c.Name)
	}
	for name, member := range registry.Schema(reflect.TypeFor[inspect.Lock](), false, "").Properties {
		ofLock := *member
		ofLock.Description = strings.TrimSpace("Of the other owner's lock, after a conflict. " + member.Description)
		described.Properties[name] = &ofLock
	}
}

// anyObject returns the schema of an object whose form another standard defines.
func anyObject() *huma.Schema { return &huma.Schema{Type: huma.TypeObject, AdditionalProperties: true} }
