package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"time"
)

// Event is something that happened: a row that changed ("orders.updated"), or an event of the application
// ("order.placed").
type Event struct {
	ID            string          `json:"event_id"` // the same whenever it is sent again
	Type          string          `json:"event_type"`
	Version       int             `json:"event_version"` // of the type
	Time          time.Time       `json:"timestamp"`     // when its transaction committed
	Source        string          `json:"source"`
	Subject       string          `json:"subject"`  // what it is about: "public.orders/42"
	Key           json.RawMessage `json:"key"`      // null if the event has no key. Metadata is null in the same way
	Data          json.RawMessage `json:"data"`     //
	Metadata      json.RawMessage `json:"metadata"` //
	CorrelationID string          `json:"correlation_id"`
	CausationID   string          `json:"causation_id"`
	TraceParent   string          `json:"traceparent"`
	Offset        string          `json:"offset"` // its place in the journal; use it as From to continue after it
	// Recovered reports that the daemon has found the event by comparing a table with the source.
	Recovered bool `json:"recovered,omitempty"`
}

// EventQuery selects events. An event must match every field that is set.
type EventQuery struct {
	Types         []string // any of "order.placed", "orders.*"
	Tables        []string // any of "public.orders", "sales.*"
	Subject       string
	CorrelationID string
	// Consumer is a consumer in the daemon's configuration (events.consumers). Only the events that it reads are
	// returned, in the versions that it wants.
	Consumer string
	// From is the Offset of the event after which to begin, or a time (RFC 3339) or position (0/16B3748) at which to
	// begin. If the journal has not reached the position yet, events that committed before it are returned, too.
	// Default: now.
	From string
}

func (q *EventQuery) values() url.Values {
	query := url.Values{"type": q.Types, "table": q.Tables}
	for name, value := range map[string]string{"subject": q.Subject, "correlation_id": q.CorrelationID, "consumer": q.Consumer, "from": q.From} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}

// errFound ends a stream whose event was found.
var errFound = errors.New("found")

// Await waits for the first event that matches, until ctx is done. match may be nil: then any event of the query
// matches. Determine From before the action that causes the event, because the event may exist before Await is called.
func (c *Client) Await(ctx context.Context, q EventQuery, match func(*Event) bool) (*Event, error) {
	var found *Event
	err := c.Follow(ctx, q, func(e *Event) error {
		if match != nil && !match(e) {
			return nil
		}
		found = e
		return errFound
	})
	if errors.Is(err, errFound) {
		return found, nil
	}
	return nil, err
}
