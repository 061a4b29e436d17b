package event

import (
	"bytes"
	"encoding/json"
)

// RepeatedMember is true in the metadata of a recovered outbox row if all rows of its table are sent again. The
// reader may have had the row already, and the row may be older than the reader.
const RepeatedMember = "lanternist.repeated"

// IsRepeated reports whether the envelope has RepeatedMember.
func (e *Envelope) IsRepeated() bool {
	var members map[string]json.RawMessage
	return e.Recovered && json.Unmarshal(e.Metadata, &members) == nil && bytes.Equal(members[RepeatedMember], []byte("true"))
}
