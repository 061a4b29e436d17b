package envelopes

import (
	"encoding/json"
	"fmt"

	"github.com/lanternist/lanternist/event"
)

// MessagePrefix is the prefix of logical messages that are events: SQL's lanternist.emit(…).
const MessagePrefix = "lanternist.event"

// messageEnvelope returns the event of a logical message. The message has event_id, type, version, subject and
// data, and what a transaction may have in its context. Without an event_id the event has the id of the message.
// The subject may be missing.
func messageEnvelope(ev *event.Event, source event.Source) (event.Envelope, error) {
	e := event.Envelope{Version: 1, Data: json.RawMessage("null")}
	members := map[string]json.RawMessage{}
	if err := json.Unmarshal(ev.Content, &members); err != nil {
		return e, fmt.Errorf("it is no JSON object: %w", err)
	}
	for _, part := range []struct {
		name string
		to   any
	}{{"event_id", &e.ID}, {"type", &e.Type}, {"version", &e.Version}, {"subject", &e.Subject}} {
		if text, ok := members[part.name]; ok {
			if err := json.Unmarshal(text, part.to); err != nil {
				return e, fmt.Errorf("its %s: %w", part.name, err)
			}
			delete(members, part.name)
		}
	}
	if data, ok := members["data"]; ok {
		line, err := compact(data)
		if err != nil {
			return e, fmt.Errorf("its data: %w", err)
		}
		e.Data = line
		delete(members, "data")
	}
	if e.ID == "" {
		e.ID = string(ev.AppendID(nil, source))
	}
	if err := add(&e, members); err != nil {
		return e, err
	}
	return e, complete(&e)
}
