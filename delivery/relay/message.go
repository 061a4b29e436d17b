package relay

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/lanternist/lanternist/event"
)

// Preset is a form of messages.
type Preset string

// The presets.
const (
	CloudEvents Preset = ""         // CloudEvents 1.0, in binary mode where the protocol has one
	Debezium    Preset = "debezium" // what Debezium's outbox event router sends; only events of outboxes have that form
)

// Mode is a content mode of CloudEvents. The default, "", is Binary if the protocol has that mode.
type Mode string

// The modes.
const (
	Binary     Mode = "binary"     // the attributes are headers, and the data is the body
	Structured Mode = "structured" // the body is the whole event in JSON
)

// encoder turns envelopes into messages. It is not safe for concurrent use.
type encoder struct {
	route   *Route
	preset  Preset
	binding Binding
	// tombstones makes an event without a payload a tombstone, with the preset Debezium.
	tombstones bool
	names      []string // of the headers of the last message; the next one mostly has the same
}

func newEncoder(route *Route, preset Preset, b Binding) *encoder {
	return &encoder{route: route, preset: preset, binding: b}
}

// order returns the order of an event's message, or none if the event is not sent. It may be called concurrently.
func (c *encoder) order(change *Change, v *variables) (Order, error) {
	e := v.envelope
	if c.preset != Debezium || isGap(e) {
		return c.route.orderOf(change, v, e.Subject)
	}
	if e.AggregateType == "" {
		return Order{}, nil
	}
	return c.route.orderOf(change, v, cmp.Or(e.AggregateID, e.Subject))
}

// encode completes a message that has only its id and key. e is what the consumer is given, and v is what expressions
// see. If lacksRow is set, a topic that cannot be computed is that of the address, and such a header is omitted.
func (c *encoder) encode(m *Message, e *event.Envelope, v *variables, lacksRow bool) error {
	m.Type, m.Subject, m.Time = e.Type, e.Subject, e.Time
	cloud := c.preset != Debezium || isGap(e) // Debezium has no form for a gap
	if cloud {
		c.cloudEvent(m, e)
	} else {
		c.debezium(m, e, v.envelope)
	}
	var err error
	if c.route.topic != nil {
		if m.Topic, err = c.route.topic.string(v); err != nil && !lacksRow {
			return err
		}
	}
	attributes := len(m.Headers)
	if m.Headers, err = c.route.appendHeaders(m.Headers, v, c.binding); err != nil && !lacksRow {
		return err
	}
	if cloud && attributes > 0 && !c.binding.fits(m.Headers) {
		m.Headers = slices.Delete(m.Headers, 0, attributes)
		structured(m, e)
	}
	return nil
}

// debezium writes the event as Debezium's outbox event router does. full is the event with its data in every mode.
func (c *encoder) debezium(m *Message, e, full *event.Envelope) {
	if !c.tombstones || full.Data != nil && string(full.Data) != "null" {
		m.ContentType, m.Body = "application/json", e.Data
	}
	if !c.binding.NoDots {
		m.Topic = "outbox.event." + full.AggregateType
	}
	m.Headers = append(m.Headers, Header{"id", e.ID})
}

// structured writes the whole event into the body.
func structured(m *Message, e *event.Envelope) {
	const attributeBytes = 512 // usual size of the members other than data
	m.ContentType = "application/cloudevents+json; charset=UTF-8"
	m.Body = e.AppendCloudEvent(make([]byte, 0, len(e.Data)+attributeBytes))
}

// cloudEvent writes the event as the protocol binding says.
func (c *encoder) cloudEvent(m *Message, e *event.Envelope) {
	b := &c.binding
	if b.Prefix == "" {
		structured(m, e)
		return
	}
	e.CloudEventAttributes(func(attribute, value string) {
		i := len(m.Headers)
		if i == len(c.names) || c.names[i][len(b.Prefix):] != attribute {
			c.names = append(c.names[:i], b.Prefix+attribute)
		}
		if b.Escape {
			value = event.EscapeHeader(value)
		}
		m.Headers = append(m.Headers, Header{c.names[i], value})
	})
	m.ContentType, m.Body = "application/json", e.Data
	if b.ContentType != "" {
		m.Headers = append(m.Headers, Header{b.ContentType, m.ContentType})
	}
	if m.Body == nil {
		m.Body = json.RawMessage("null")
	}
}
