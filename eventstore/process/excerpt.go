package process

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// excerpt returns valid JSON without the members that no path leads to. The rest of an answer may be large or personal,
// and is not stored.
func excerpt(data json.RawMessage, paths [][]string) (json.RawMessage, error) {
	members := partialObject(data, paths)
	if members == nil {
		return data, nil
	}
	kept := map[string]json.RawMessage{}
	for name, value := range members {
		if rest := pathsBelow(paths, name); rest != nil {
			var err error
			if kept[name], err = excerpt(value, rest); err != nil {
				return nil, err
			}
		}
	}
	return json.Marshal(kept)
}

// partialObject returns the members of an object, or nil if an excerpt has all of the data.
func partialObject(data json.RawMessage, paths [][]string) (members map[string]json.RawMessage) {
	if slices.ContainsFunc(paths, func(path []string) bool { return len(path) == 0 }) || json.Unmarshal(data, &members) != nil {
		return nil
	}
	return members
}

// pathsBelow returns the rest of the paths that begin with a name.
func pathsBelow(paths [][]string, name string) (rest [][]string) {
	for _, path := range paths {
		if path[0] == name {
			rest = append(rest, path[1:])
		}
	}
	return rest
}

// covers reports whether an excerpt that was made for some paths has what the whole answer had at another path.
func covers(data json.RawMessage, stored [][]string, path []string) bool {
	members := partialObject(data, stored)
	if members == nil || len(path) == 0 {
		return members == nil
	}
	rest := pathsBelow(stored, path[0])
	return rest != nil && (members[path[0]] == nil || covers(members[path[0]], rest, path[1:]))
}

// lacks returns the first path that the stored excerpt does not cover, as in answer.status, or "".
func (r *Result) lacks(paths [][]string) string {
	for _, path := range paths {
		if !covers(r.Answer, r.Paths, path) {
			return strings.Join(append([]string{"answer"}, path...), ".")
		}
	}
	return ""
}

// escapes matches the escapes of JSON, and a pair of surrogates as one. The group has those that Postgres rejects.
var escapes = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|(\\u0000|\\ud[89a-f]..)|\\.`)

// storable returns valid JSON with U+FFFD in place of invalid UTF-8, NUL and lone surrogates.
func storable(data json.RawMessage) json.RawMessage {
	replacement := []byte("\uFFFD")
	return escapes.ReplaceAllFunc(bytes.ToValidUTF8(data, replacement), func(escape []byte) []byte {
		if escapes.FindSubmatch(escape)[1] != nil {
			return replacement
		}
		return escape
	})
}
