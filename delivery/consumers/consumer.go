package consumers

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// Mode determines how much of an event a consumer is given.
type Mode string

// The modes.
const (
	// Notification gives only the id, type, subject, key and offset of an event. A consumer that needs more must ask
	// for it.
	Notification Mode = "notification"
	// State is event-carried state transfer: events come with all their data, so that nothing needs to be asked for.
	State Mode = "state"
	// Sourcing gives events as they were written, in the versions that they were written in.
	Sourcing Mode = "sourcing"
)

// Config configures a consumer.
type Config struct {
	// Types are the event types that the consumer reads, each with the version that it wants. orders.* stands for all
	// types that begin so. Version 0 stands for the version that an event has. Default none: all types, as they are.
	Types map[string]int
	// Mode is how much of each event the consumer is given. Default State.
	Mode Mode
}

// Consumer is one consumer of events. It is safe for concurrent use.
type Consumer struct {
	name     string
	cfg      Config
	registry *contracts.Registry
	seen     *deliveries     // shared with the consumers that this one has replaced
	current  context.Context // ends when the set has another consumer of this name, or none
	replace  context.CancelFunc
}

func newConsumer(name string, cfg Config, registry *contracts.Registry) (*Consumer, []error) {
	cfg.Mode = cmp.Or(cfg.Mode, State)
	c := &Consumer{name: name, cfg: cfg, registry: registry, seen: &deliveries{types: map[string]Seen{}}}
	c.current, c.replace = context.WithCancel(context.Background())
	var errs []error
	for _, pattern := range slices.Sorted(maps.Keys(cfg.Types)) {
		version := cfg.Types[pattern]
		if version == 0 {
			continue
		}
		if cfg.Mode == Sourcing {
			errs = append(errs, fmt.Errorf("%s: with mode %s, events have the version in which they were written: remove the version", pattern, Sourcing))
			continue
		}
		t, err := registry.Type(pattern)
		if err == nil {
			_, err = t.Version(version)
		}
		if err != nil {
			errs = append(errs, err)
		}
	}
	return c, errs
}

// Name is the consumer's name.
func (c *Consumer) Name() string { return c.name }

// Wants reports whether the consumer reads events of a type. Every consumer is given gaps.
func (c *Consumer) Wants(name string) bool {
	_, wanted := c.version(name)
	return wanted || isGap(name)
}

func isGap(name string) bool { return name == event.Type(event.Gap, nil) }

// Version returns the version that the consumer wants of a type, or 0 for any.
func (c *Consumer) Version(name string) int { return c.cfg.Types[name] }

// version returns the version that the consumer wants of a type, 0 for any, and whether it reads the type at all.
func (c *Consumer) version(name string) (version int, wanted bool) {
	if len(c.cfg.Types) == 0 {
		return 0, true
	}
	if version, wanted = c.cfg.Types[name]; wanted {
		return version, true
	}
	for pattern := range c.cfg.Types {
		if stream.Matches(pattern, name) {
			return 0, true
		}
	}
	return 0, false
}

// Give returns the event in the form that the consumer is given. An event that cannot be converted to the wanted
// version stays as it was written, and its metadata has a member "error": see castError.
func (c *Consumer) Give(e event.Envelope) event.Envelope {
	if isGap(e.Type) {
		return e
	}
	written := e.Version
	var failed error
	if c.cfg.Mode == Notification {
		e = event.Envelope{ID: e.ID, Type: e.Type, Source: e.Source, Subject: e.Subject, Key: e.Key, Place: e.Place, Recovered: e.Recovered}
	} else {
		e, failed = c.cast(e)
	}
	c.seen.note(&e, written, failed)
	return e
}

// Mode returns how much of each event the consumer is given.
func (c *Consumer) Mode() Mode { return c.cfg.Mode }

// Cast returns the event in the version that the consumer wants, with its data in every mode. Unlike Give, it does not
// count the event as given.
func (c *Consumer) Cast(e event.Envelope) event.Envelope {
	e, _ = c.cast(e) // the metadata has the error
	return e
}

func (c *Consumer) cast(e event.Envelope) (event.Envelope, error) {
	version, _ := c.version(e.Type)
	if version == 0 {
		return e, nil
	}
	err := c.registry.Cast(&e, version)
	if err != nil {
		envelopes.SetMember(&e, "error", castError{Version: version, Detail: err.Error()})
	}
	return e, err
}

// Append appends what Give returns, in JSON. A notification has only the members that appendNotification names.
func (c *Consumer) Append(dst []byte, e event.Envelope) []byte {
	given := c.Give(e)
	if c.cfg.Mode == Notification && !isGap(e.Type) {
		return appendNotification(dst, &given)
	}
	return given.AppendJSON(dst)
}

// appendNotification appends the members of a notification. Envelopes have them, too.
func appendNotification(dst []byte, e *event.Envelope) []byte {
	dst = append(dst, `{"event_id":`...)
	dst = row.AppendJSONString(dst, []byte(e.ID))
	dst = append(dst, `,"event_type":`...)
	dst = row.AppendJSONString(dst, []byte(e.Type))
	dst = append(dst, `,"subject":`...)
	dst = row.AppendJSONString(dst, []byte(e.Subject))
	dst = append(dst, `,"key":`...)
	if e.Key == nil {
		dst = append(dst, "null"...)
	}
	dst = append(dst, e.Key...)
	if e.Recovered {
		dst = append(dst, `,"recovered":true`...)
	}
	dst = append(dst, `,"offset":"`...)
	dst = append(dst, e.Place.String()...)
	return append(dst, `"}`...)
}

// castError is the error in the metadata of an event that could not be converted to the version that was wanted.
type castError struct {
	Version int    `json:"version"` // that was wanted; the event has the version that it was written in
	Detail  string `json:"detail"`
}
