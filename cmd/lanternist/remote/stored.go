package remote

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/verify"
)

const (
	// reachWithin is how long the sinks of a view may take to reach a position.
	reachWithin = 5 * time.Minute
	// eventBytesMax bounds a line of the list of ids.
	eventBytesMax = 64 << 20
)

// Stored is a verify.Stored that asks the daemon.
type Stored struct {
	client Client // each request has a copy, because they run concurrently
	path   string
}

// Stored returns the documents of a view, after it has checked that the daemon belongs to this configuration.
func (c *Client) Stored(ctx context.Context, view string) (*Stored, error) {
	if err := c.recognizeOnce(ctx); err != nil {
		return nil, err
	}
	return &Stored{client: *c, path: "/v1/views/" + url.PathEscape(view) + "/verify/"}, nil
}

// Describe implements verify.Stored.
func (s *Stored) Describe(ctx context.Context, lsn pglogrepl.LSN) (*verify.Description, error) {
	query, client, waits := url.Values{}, s.client, backoff.New(backoff.Config{})
	if lsn != 0 {
		query.Set("after", lsn.String())
	}
	for end := time.Now().Add(reachWithin); ; {
		var d verify.Description
		err := client.Get(ctx, s.path+"sinks", query, &d)
		if late, ok := errors.AsType[*AnswerError](err); !ok || late.Status != http.StatusGatewayTimeout {
			return &d, err
		}
		if time.Now().After(end) {
			return nil, fmt.Errorf("after %v: %w", reachWithin, err)
		}
		if err := waits.Wait(ctx); err != nil {
			return nil, err
		}
	}
}

// Get implements verify.Stored.
func (s *Stored) Get(ctx context.Context, sink string, ids []string) ([]verify.Held, error) {
	var answer struct {
		Documents []struct {
			Text, Foreign string
			Version       event.Offset
			Expired       bool
		}
	}
	client := s.client
	if err := client.PostJSON(ctx, s.path+"documents", map[string]any{"sink": sink, "ids": ids}, &answer); err != nil {
		return nil, err
	}
	held := make([]verify.Held, len(answer.Documents))
	for i, d := range answer.Documents {
		if held[i] = (verify.Held{Version: d.Version, Expired: d.Expired, Foreign: d.Foreign}); d.Text != "" {
			held[i].Body = []byte(d.Text)
		}
	}
	return held, nil
}

// IDs implements verify.Stored. The list may take any time, but the daemon must not fall silent.
func (s *Stored) IDs(ctx context.Context, sink string, visit func(id string) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	const patience = 4 * ClientTimeout
	silent := time.AfterFunc(patience, func() { cancel(fmt.Errorf("the daemon has sent nothing for %v", patience)) })
	defer silent.Stop()
	client, unlimited := s.client, *s.client.HTTP
	unlimited.Timeout, client.HTTP = 0, &unlimited
	return client.Get(ctx, s.path+"ids", url.Values{"sink": {sink}}, bodyReader(func(body io.Reader) error {
		return readIDs(body, func() { silent.Reset(patience) }, visit)
	}))
}

// readIDs reads the events of a list of ids. It calls alive for each line.
func readIDs(body io.Reader, alive func(), visit func(id string) error) error {
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, eventBytesMax)
	name := ""
	for lines.Scan() {
		alive()
		switch field, value, _ := bytes.Cut(lines.Bytes(), []byte(": ")); {
		case string(field) == "event":
			name = string(value)
		case string(field) != "data":
		case name == "end":
			return nil
		case name == "problem":
			var p struct{ Detail string }
			err := json.Unmarshal(value, &p)
			return errors.Join(errors.New(p.Detail), err)
		case name == "ids":
			var ids []string
			if err := json.Unmarshal(value, &ids); err != nil {
				return errors.Join(errListCut, lines.Err(), err)
			}
			for _, id := range ids {
				if err := visit(id); err != nil {
					return err
				}
			}
		}
	}
	return errors.Join(errListCut, lines.Err())
}

var errListCut = errors.New("the daemon's answer has ended early")
