package event

import (
	"bytes"
	"encoding/json"
	"maps"
)

// ContextPrefix is the prefix of the logical message that gives a transaction's context: SQL's lanternist.context(…).
const ContextPrefix = "lanternist.context"

// MaxContext limits the size of a transaction's context, in bytes, because it is read again for each of the
// transaction's events. A larger message is an event like any other.
const MaxContext = 16 << 10

// GivesContext reports whether the event only gives the context of its transaction: see MergeContext.
func (e *Event) GivesContext() bool {
	return e.Op == Message && e.Prefix == ContextPrefix && len(e.Content) <= MaxContext
}

// Context is what an application states about a transaction. It applies to all events of the transaction.
type Context struct {
	CorrelationID string
	CausationID   string
	TraceParent   string
	Metadata      json.RawMessage // an object, or nil
}

// JSON returns the object that lanternist.context takes and ParseContext reads. It fails if Metadata is not JSON.
func (c Context) JSON() ([]byte, error) {
	return json.Marshal(struct {
		CorrelationID string          `json:"correlation_id,omitempty"`
		CausationID   string          `json:"causation_id,omitempty"`
		TraceParent   string          `json:"traceparent,omitempty"`
		Metadata      json.RawMessage `json:"metadata,omitempty"`
	}(c))
}

// ParseContext reads the object that a transaction gave. The members correlation_id, causation_id and traceparent
// become the fields of these names. The members of metadata, and all other members, become the metadata. Content that
// is not an object becomes the metadata's member "context", because an unreadable message must not stop the changes
// beside it.
func ParseContext(content []byte) (c Context) {
	members := contextMembers(content)
	take := func(name string) string {
		var text string
		if json.Unmarshal(members[name], &text) != nil {
			return "" // not a string: it becomes a member of the metadata
		}
		delete(members, name)
		return text
	}
	c.CorrelationID, c.CausationID, c.TraceParent = take("correlation_id"), take("causation_id"), take("traceparent")
	metadata, ok := membersOf(members["metadata"])
	if ok {
		delete(members, "metadata")
	}
	maps.Copy(metadata, members)
	if len(metadata) == 0 {
		return c
	}
	text, err := json.Marshal(metadata)
	if err != nil {
		text = bytes.Clone(content) // it was valid JSON a moment ago
	}
	c.Metadata = text
	return c
}

// MergeContext returns the context of a transaction that gave two. It has the members of both, also in the metadata; a
// later member replaces an earlier one of the same name. If the result is larger than MaxContext, only the later
// context counts.
func MergeContext(earlier, later []byte) []byte {
	if earlier == nil || bytes.Equal(earlier, later) {
		return later
	}
	merged := contextMembers(earlier)
	for name, value := range contextMembers(later) {
		if name == "metadata" {
			value = mergeObjects(merged[name], value)
		}
		merged[name] = value
	}
	text, err := json.Marshal(merged)
	if err != nil || len(text) > MaxContext {
		return later
	}
	return text
}

// mergeObjects returns the later object with the members that only the earlier one has. If they are not both objects,
// it returns later.
func mergeObjects(earlier, later json.RawMessage) json.RawMessage {
	merged, ok := membersOf(earlier)
	added, both := membersOf(later)
	if !ok || !both {
		return later
	}
	maps.Copy(merged, added)
	text, err := json.Marshal(merged)
	if err != nil {
		return later
	}
	return text
}

// contextMembers returns the members of a transaction's context. Content that is not an object becomes the member
// metadata.
func contextMembers(content []byte) map[string]json.RawMessage {
	members, ok := membersOf(content)
	if !ok {
		text, _ := json.Marshal(map[string]string{"context": string(content)}) // a string is always encoded
		members["metadata"] = text
	}
	return members
}

// membersOf returns the members of an object, and none for null. It reports false for any other text. The map is never
// nil.
func membersOf(text []byte) (map[string]json.RawMessage, bool) {
	members := map[string]json.RawMessage{}
	if err := json.Unmarshal(text, &members); err != nil || members == nil {
		return map[string]json.RawMessage{}, err == nil
	}
	return members, true
}
