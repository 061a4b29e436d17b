package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// Synced is what a view holds once it reflects a token.
type Synced struct {
	Documents  []Document `json:"documents"` // in the order of the ids
	Missing    []string   `json:"missing"`   // ids without a document
	Position   string     `json:"position"`  // see Read
	FromMirror bool       `json:"-"`         // see Read
}

type syncRequest struct {
	Token   string   `json:"token"`
	IDs     []string `json:"ids,omitempty"`
	Wait    string   `json:"wait,omitempty"`
	WaitFor string   `json:"wait_for,omitempty"`
}

// Sync reads documents as soon as the view reflects a token: at most 100, in one request. Of the options only Within,
// WaitForMirror and WaitForSink have an effect. Without ids it always waits for the sink.
func (c *Client) Sync(ctx context.Context, view, token string, ids []string, options ...Option) (*Synced, error) {
	s, query := &Synced{}, queryOf(options)
	header, err := c.call(ctx, http.MethodPost, "/v1/views/"+url.PathEscape(view)+"/sync", nil, syncRequest{token, ids, query.Get("wait"), query.Get("wait_for")}, s)
	if err != nil {
		return nil, err
	}
	s.FromMirror = fromMirror(header)
	return s, nil
}

// Wait blocks until a view reflects a token. After that, reads without the token reflect it, too. It repeats the
// request while the view is behind or unavailable, until ctx is done.
func (c *Client) Wait(ctx context.Context, view, token string) error {
	return backoff.Repeat(ctx, backoff.Config{Max: time.Second}, func() (bool, error) { // for a daemon that does not wait itself
		if _, err := c.Sync(ctx, view, token, nil); !errors.Is(err, ErrStale) && !errors.Is(err, ErrUnavailable) {
			return false, err
		}
		return true, nil
	})
}
