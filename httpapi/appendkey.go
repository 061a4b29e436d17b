package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

// keyMember is the metadata member in which an appended event records the name of the caller's key.
const keyMember = "lanternist.key"

// permitAppends checks the scope for each stream, and adds the name of the key to each event. Without Config.Access it
// does nothing. Its error is a Problem.
func (s *eventStoreRoutes) permitAppends(ctx context.Context, appends []eventstore.Append) error {
	if s.cfg.Access == nil {
		return nil
	}
	p := access.FromContext(ctx)
	for _, a := range appends {
		if scope := access.Append.Of(route.CategoryOf(a.Stream)); !p.Has(scope) {
			return route.Forbidden(p, string(scope))
		}
		for i := range a.Events {
			var err error
			if a.Events[i].Metadata, err = withKey(a.Events[i].Metadata, p.Name); err != nil {
				return route.NewProblem(route.CodeInvalidRequest, "event %d for stream %s: %v", i+1, a.Stream, err)
			}
		}
	}
	return nil
}

// withKey returns metadata with keyMember, in place of any that the client has sent. Metadata that is not an object
// becomes the member "metadata", as in an envelope.
func withKey(metadata json.RawMessage, name string) (json.RawMessage, error) {
	var given map[string]json.RawMessage
	if len(metadata) > 0 && json.Unmarshal(metadata, &given) != nil {
		given = map[string]json.RawMessage{"metadata": metadata}
	}
	maps.DeleteFunc(given, func(member string, _ json.RawMessage) bool { return strings.EqualFold(member, keyMember) }) // Go's decoder ignores case
	members := map[string]any{keyMember: name}
	for member, value := range given {
		members[member] = value
	}
	text, err := json.Marshal(members)
	if err != nil {
		return nil, fmt.Errorf("metadata: %w", err)
	}
	return text, nil
}
