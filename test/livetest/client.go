package livetest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"
)

// reconnectAfter is the pause between two connections. The client ignores the stream's retry, which is for browsers.
const reconnectAfter = 50 * time.Millisecond

// Config describes a live query.
type Config struct {
	// URL is the query, or the URL of a ticket.
	URL string
	// Credential is sent as a bearer token, unless it is empty.
	Credential string
	// HTTP must have no timeout. Default: a client that closes each connection with its stream.
	HTTP *http.Client
	// OnEvent is called with each event before it is applied. It may be nil.
	OnEvent func(*Event)
	// Once ends the client with its first stream.
	Once bool
}

// State is a snapshot of a Client.
type State struct {
	Result
	// Streams counts the requests that got status 200.
	Streams int
	// Current reports whether a stream is open and has had a current event.
	Current bool
	// Problems has the problems of all requests and streams, the oldest first.
	Problems []Problem
	// Err is the reason why the last connection ended. Ended reports whether Run has returned it.
	Err   error
	Ended bool
}

// Client follows a live query. It is safe for concurrent use.
type Client struct {
	cfg        Config
	mu         sync.Mutex
	state      State
	disconnect context.CancelFunc
}

// New returns a client that is not yet connected.
func New(cfg Config) *Client {
	if cfg.HTTP == nil {
		cfg.HTTP = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	}
	return &Client{cfg: cfg, disconnect: func() {}}
}

// Follow runs a client until the test ends. The test fails if the daemon violates the protocol.
func Follow(t testing.TB, cfg Config) *Client {
	c, done := New(cfg), make(chan error, 1)
	go func() { done <- c.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-done; errors.Is(err, ErrProtocol) {
			t.Errorf("%s: %v", cfg.URL, err)
		}
	})
	return c
}

// Run follows the query until ctx ends. It reconnects with Last-Event-ID after a lost connection, 429 or 5xx. It
// returns any other *Problem, and an error that wraps ErrProtocol.
func (c *Client) Run(ctx context.Context) error {
	for {
		err := c.connect(ctx)
		problem, isProblem := errors.AsType[*Problem](err)
		refused := isProblem && problem.Status < http.StatusInternalServerError && problem.Status != http.StatusTooManyRequests
		ended := refused || c.cfg.Once || errors.Is(err, ErrProtocol) || ctx.Err() != nil
		c.update(func(s *State) {
			s.Current, s.Err, s.Ended = false, err, ended
			if isProblem {
				s.Problems = append(s.Problems, *problem)
			}
		})
		if ended {
			return err
		}
		select {
		case <-time.After(reconnectAfter):
		case <-ctx.Done():
		}
	}
}

// State returns a snapshot.
func (c *Client) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.state
	s.Reconnect() // the copy must not share the staged documents
	s.Problems = slices.Clone(s.Problems)
	return s
}

// Disconnect drops the connection, as a network does. Run then reconnects.
func (c *Client) Disconnect() { c.update(func(*State) { c.disconnect() }) }

func (c *Client) update(change func(*State)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.state)
}

// connect applies the events of one connection, and returns the reason for its end.
func (c *Client) connect(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c.update(func(*State) { c.disconnect = cancel })
	res, err := c.cfg.send(ctx, http.MethodGet, c.State().LastEventID, nil)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	c.update(func(s *State) {
		s.Reconnect()
		s.Streams++
	})
	for events := NewReader(res.Body); ; {
		e, err := events.Next()
		if err != nil {
			return err
		}
		if err := c.apply(e); err != nil {
			return err
		}
	}
}

func (c *Client) apply(e *Event) (err error) {
	if c.cfg.OnEvent != nil {
		c.cfg.OnEvent(e)
	}
	c.update(func(s *State) {
		err = s.Apply(e)
		s.Current = s.Current || err == nil && string(e.Name) == "current"
	})
	return err
}

// Ticket returns the path and query of a URL that opens the query without a credential.
func Ticket(ctx context.Context, cfg Config) (url string, expires time.Time, err error) {
	res, err := New(cfg).cfg.send(ctx, http.MethodPost, "", nil)
	if err != nil {
		return "", time.Time{}, err
	}
	defer res.Body.Close()
	var ticket struct {
		URL     string
		Expires time.Time
	}
	err = json.NewDecoder(res.Body).Decode(&ticket)
	return ticket.URL, ticket.Expires, err
}

// send returns a successful answer. The error for any other answer is a *Problem.
func (cfg Config) send(ctx context.Context, method, lastEventID string, content io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, cfg.URL, content)
	if err != nil {
		return nil, err
	}
	if cfg.Credential != "" {
		req.Header.Set("Authorization", "Bearer "+cfg.Credential)
	}
	if content != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if lastEventID != "" {
		req.Header.Set("Last-Event-ID", lastEventID)
	}
	res, err := cfg.HTTP.Do(req)
	if err != nil || res.StatusCode < http.StatusMultipleChoices {
		return res, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, err
	}
	problem := &Problem{}
	if json.Unmarshal(body, problem) != nil || problem.Status != res.StatusCode {
		return nil, fmt.Errorf("%w: status %d without its problem: %.300s", ErrProtocol, res.StatusCode, body)
	}
	return nil, problem
}
