package processfile

import (
	"encoding/json"
	"slices"

	"github.com/lanternist/lanternist/schemas/contracts"
)

// inferrer implements process.VersionInferrer. It has the types with several versions, by name.
type inferrer map[string]*typeUse

// typeUse is how a definition uses an event type.
type typeUse struct {
	schemas  []map[string]any // by version, from 1
	readable []int            // the versions that have all members which the definition reads
}

func newTypeUse(t *contracts.Type, reads [][]string) *typeUse {
	u := &typeUse{}
	for _, v := range t.Versions {
		u.schemas = append(u.schemas, objectOf(v.Schema))
	}
	u.readable = u.versionsWith(reads)
	return u
}

// ToRead returns the written version, unless that lacks a member and another has all. It prefers the next newer one.
func (all inferrer) ToRead(typ string, written int) int {
	u := all[typ]
	if u == nil || len(u.readable) == 0 || written > len(u.schemas) {
		return written
	}
	at, _ := slices.BinarySearch(u.readable, written)
	return u.readable[min(at, len(u.readable)-1)]
}

// OfData returns the oldest version that has all members of the data, or 0.
func (all inferrer) OfData(typ string, data json.RawMessage) int {
	if u := all[typ]; u != nil {
		if versions := u.versionsWith(appendPaths(nil, nil, objectOf(data))); len(versions) > 0 {
			return versions[0]
		}
	}
	return 0
}

// versionsWith returns the versions that have all paths, in order. It ignores a path that no version has.
func (u *typeUse) versionsWith(paths [][]string) (versions []int) {
	for i, schema := range u.schemas {
		isElsewhere := func(path []string) bool {
			return !hasPath(schema, path) && slices.ContainsFunc(u.schemas, func(other map[string]any) bool { return hasPath(other, path) })
		}
		if !slices.ContainsFunc(paths, isElsewhere) {
			versions = append(versions, i+1)
		}
	}
	return versions
}

// hasPath reports whether a JSON Schema has a member. An object whose schema lists no properties has all members.
func hasPath(schema map[string]any, path []string) bool {
	for _, name := range path {
		properties, listed := schema["properties"].(map[string]any)
		if !listed {
			typ, single := schema["type"].(string)
			return !single || typ == "object"
		}
		if properties[name] == nil {
			return false
		}
		schema, _ = properties[name].(map[string]any) // the schema true lists no properties
	}
	return true
}

// maxPathLength bounds the depth at which emitted data is compared with schemas.
const maxPathLength = 8

// appendPaths appends the paths of all members of the object at a path.
func appendPaths(paths [][]string, at []string, object map[string]any) [][]string {
	for name, value := range object {
		path := append(slices.Clip(at), name)
		paths = append(paths, path)
		if inner, ok := value.(map[string]any); ok && len(path) < maxPathLength {
			paths = appendPaths(paths, path, inner)
		}
	}
	return paths
}

// objectOf returns the members of a JSON object, or nil for any other value.
func objectOf(text json.RawMessage) (members map[string]any) {
	if json.Unmarshal(text, &members) != nil {
		return nil
	}
	return members
}
