package relay

import (
	"context"
	"maps"
	"slices"
	"time"
)

// Message is an event in the form in which a target sends it.
type Message struct {
	// ID is the id of the event. It is the same on every attempt and after a replay. Targets that drop duplicates get it in
	// their own field for that.
	ID string
	// Key orders messages: those with the same key arrive in order. It is never "".
	Key string
	// Topic is the topic, queue, stream, subject or routing key. It is "" if the target has only one, by its address.
	Topic string
	// Headers are sent beside the body, with the names that the protocol binding of CloudEvents gives them (see
	// Capabilities.Binding). The configured headers follow; in structured mode there are only these.
	Headers     []Header
	ContentType string // of Body
	// Body is nil in a tombstone, which removes Key from a compacted topic. ContentType is "" then.
	Body []byte
	// Type, Subject and Time are those of the event, for targets that have fields for them.
	Type, Subject string
	Time          time.Time
}

// Header is a header of a message. Its value is valid UTF-8.
type Header struct{ Name, Value string }

// Target is a service that messages are sent to. Send is called by one goroutine at a time, unless the target has
// Capabilities.Concurrency. Close is called after the last Send.
type Target interface {
	Capabilities() Capabilities
	// Send sends messages, and returns when the target has stored them or has answered for each. No two messages have the
	// same key, and there are at most Capabilities.MaxMessages. The caller reuses the slice and Headers afterwards.
	//
	// Messages that the target did not accept are returned, in ascending order of Index. All others are stored. If Send
	// returns an error, it is not known which messages are stored, and all are sent again. sink.Class decides what an
	// error means, that of a rejected message, too: Transient (send it again), Permanent (this message is a dead letter) or
	// Fatal (a person must act, and the relay stops). Errors name the target's own code and text.
	// Send returns within seconds after ctx has ended, even if the server is silent.
	Send(ctx context.Context, messages []Message) ([]Rejected, error)
	// Close ends the target's connections and goroutines. It returns within seconds, even if the server is silent.
	Close() error
}

// Rejected is a message that the target did not accept.
type Rejected struct {
	Index int // in the messages of the call
	Err   error
}

// RejectedOf returns what Send returns for the errors of some messages, by their indexes.
func RejectedOf(errs map[int]error) (rejected []Rejected) {
	for _, i := range slices.Sorted(maps.Keys(errs)) {
		rejected = append(rejected, Rejected{Index: i, Err: errs[i]})
	}
	return rejected
}

// Capabilities describe a target. They do not change while it is open.
type Capabilities struct {
	Order       bool // messages with the same key stay in order
	Deduplicate bool // a message whose ID was sent a short time ago is stored once
	// MaxBytes is the largest message, as Message.Size counts it. Larger ones are rejected before they are sent. 0 if the
	// target has no limit, or decides itself.
	MaxBytes int
	// MaxMessages and MaxRequestBytes limit one call of Send. 0 means no limit.
	MaxMessages     int
	MaxRequestBytes int
	// Concurrency is set by a target whose errors do not show whether a message is at fault. The relay then calls Send from
	// so many goroutines, with single messages unless MaxMessages is set. See ErrBusy for the errors.
	Concurrency int
	// MaxHeaders is how many configured headers a message can have: 0 for the limit of all relays, or NoHeaders.
	MaxHeaders int
	Binding    Binding
}

// Binding is how a protocol carries a CloudEvent in binary mode: attributes as headers, and the data as the body.
type Binding struct {
	// Prefix is the beginning of headers with attributes, such as "ce_" or "ce-". If it is "", messages are structured: the
	// body is the CloudEvent in JSON, and there are no headers.
	Prefix string
	// ContentType is the name of the header with the content type of the data, if the protocol has no own field for it.
	// Structured messages have only Message.ContentType.
	ContentType string
	// Escape percent-encodes the values, as HTTP and NATS need it.
	Escape bool
	// MaxValueBytes limits the value of one header, and MaxHeaderBytes the names and values of all. A CloudEvent whose
	// headers exceed a limit is sent in structured mode. 0 means no limit.
	MaxValueBytes, MaxHeaderBytes int
	// NoDots is set if the name of a topic cannot have dots. The preset debezium then sends to the topic of the address.
	NoDots bool
}

// fits reports whether headers are within the limits.
func (b *Binding) fits(headers []Header) bool {
	if b.MaxValueBytes == 0 && b.MaxHeaderBytes == 0 {
		return true
	}
	size := 0
	for _, h := range headers {
		if b.MaxValueBytes > 0 && len(h.Value) > b.MaxValueBytes {
			return false
		}
		size += len(h.Name) + len(h.Value)
	}
	return b.MaxHeaderBytes == 0 || size <= b.MaxHeaderBytes
}

// Size returns the size of a message: its body, key and headers.
func (m *Message) Size() int {
	size := len(m.Body) + len(m.Key)
	for _, h := range m.Headers {
		size += len(h.Name) + len(h.Value)
	}
	return size
}

// Address says where a target is and how to log in. Each kind of target documents the form of its URL.
type Address struct {
	URL string // as configured, with credentials
	// Secret signs or authenticates requests. It is "" if the target needs no secret.
	Secret string
	// Endpoint replaces the provider's public address, for a private endpoint or a server of one's own. Default: none.
	Endpoint string
	// Mode is the configured mode, or "". The relay encodes the messages accordingly.
	Mode Mode
	// Timeout is the longest time that a request may take. Default: that of the target.
	Timeout time.Duration
	// Concurrency is the largest number of requests at the same time. Default: that of the target.
	Concurrency int
	// Batch is the largest number of events in one request to a webhook. Default: no batches.
	Batch int
	// SecretHeaders are added to each request as they are, by name. No error may contain their values. Default: none.
	SecretHeaders map[string]string
	// Tombstones is set if the relay sends tombstones (see Message.Body).
	Tombstones bool
}
