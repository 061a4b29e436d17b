package client

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
)

// Special values for the expected version of a stream.
const (
	AnyVersion int64 = -1 // the stream may have any version
	NoStream   int64 = 0  // the stream has no events yet
)

// NewEvent is an event to append.
type NewEvent struct {
	// ID is a UUID. An append that is repeated with the same ids stores the events only once. Without an ID, a request
	// whose answer was lost cannot be repeated safely. Default: a new one.
	ID            string          `json:"event_id,omitempty"`
	Type          string          `json:"type"`                   // "order.placed". Required
	TypeVersion   int             `json:"type_version,omitempty"` // default 1
	Data          json.RawMessage `json:"data,omitempty"`
	Metadata      json.RawMessage `json:"metadata,omitempty"`
	CorrelationID string          `json:"correlation_id,omitempty"`
	CausationID   string          `json:"causation_id,omitempty"`
}

// Appended is the place of appended events in their stream.
type Appended struct {
	First    int64    `json:"first_version"` // the version of the first one
	Version  int64    `json:"version"`       // of the last one, and so of the stream
	IDs      []string `json:"event_ids"`
	Position string   `json:"-"` // a token: what reflects it reflects the events
}

// Append appends events to a stream of the event store. If the stream does not have the expected version, the error is
// ErrConflict, and Error.CurrentVersion is the version that it has.
func (c *Client) Append(ctx context.Context, stream string, expected int64, events ...NewEvent) (*Appended, error) {
	projected, err := c.append(ctx, stream, expected, events, nil)
	if err != nil {
		return nil, err
	}
	return &projected.Appended, nil
}

// Projected is the place of appended events in their stream, with the document that a view makes of them.
type Projected struct {
	Appended
	Document   *Document `json:"document"` // nil when it could not be read
	FromMirror bool      `json:"-"`        // see Read
}

// AppendAndRead appends events like Append, and reads the document that they are about when the view has applied them.
// That is the document of the stream, unless DocumentID selects another one. If only the read fails, the events are
// stored: the result is not nil, and the error is the one that Get would return.
func (c *Client) AppendAndRead(ctx context.Context, view, stream string, expected int64, events []NewEvent, options ...Option) (*Projected, error) {
	query := queryOf(options)
	query.Set("project", view)
	return c.append(ctx, stream, expected, events, query)
}

// DocumentID selects the document that AppendAndRead reads.
func DocumentID(id string) Option { return set("id", id) }

func (c *Client) append(ctx context.Context, stream string, expected int64, events []NewEvent, query url.Values) (*Projected, error) {
	body := struct {
		Expected int64      `json:"expected_version"`
		Events   []NewEvent `json:"events"`
	}{expected, events}
	var answer struct {
		Projected
		Problem json.RawMessage `json:"problem"`
	}
	path := "/v1/streams/" + url.PathEscape(stream)
	header, err := c.call(ctx, http.MethodPost, path, query, body, &answer)
	if err != nil {
		return nil, err
	}
	answer.Position, answer.FromMirror = header.Get("Lanternist-Position"), fromMirror(header)
	if answer.Problem != nil {
		return &answer.Projected, fmt.Errorf("%s: events were appended, but the document was not read: %w", path, problemOf(answer.Problem))
	}
	return &answer.Projected, nil
}
