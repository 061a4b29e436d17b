package envelopes

import (
	"encoding/json"

	"github.com/lanternist/lanternist/event"
)

// SetMember sets a member of an envelope's metadata to a value that JSON can encode. Metadata that is no object becomes
// the member "metadata".
func SetMember(e *event.Envelope, name string, value any) {
	members := membersOf(e)
	members[name], _ = json.Marshal(value)
	if text, err := json.Marshal(members); err == nil {
		e.Metadata = text
	} else { // the metadata is no JSON
		e.Metadata, _ = json.Marshal(map[string]any{name: value})
	}
}

func membersOf(e *event.Envelope) map[string]json.RawMessage {
	var members map[string]json.RawMessage
	if e.Metadata != nil && json.Unmarshal(e.Metadata, &members) != nil {
		return map[string]json.RawMessage{"metadata": e.Metadata}
	}
	if members == nil { // also after JSON's null
		return map[string]json.RawMessage{}
	}
	return members
}
