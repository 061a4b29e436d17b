package relay

import (
	"strings"

	"github.com/lanternist/lanternist/projectors/sink"
)

// NoTopic adds the class to the error of a message for which neither it nor the address names a topic. That is a mistake
// in the configuration, unless the event is a gap or a truncation: they lack the fields that a topic is computed from.
func NoTopic(m *Message, hint string, err error) error {
	if m.Type == "gap" || strings.HasSuffix(m.Type, ".truncated") {
		return sink.Permanentf("%w; events of the type %s go to the topic of the address", err, m.Type)
	}
	return sink.Fatalf(hint, "%w", err)
}

// WrongTopic adds the class to the error of a topic that cannot be written to. It is permanent if the message names the
// topic, and fatal if the address does.
func WrongTopic(m *Message, hint string, err error) error {
	if m.Topic != "" {
		return sink.Permanentf("%w", err)
	}
	return sink.Fatalf(hint, "%w", err)
}
