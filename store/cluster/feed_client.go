package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/backoff"
)

const (
	// requestTimeout bounds a request, so that a follower soon leaves a leader that has stopped answering.
	requestTimeout = pollTime + time.Second
	// retryDelay is the wait after a failed request.
	retryDelay = 50 * time.Millisecond
	// warnAfter is how long requests fail before that is logged. A take-over is shorter.
	warnAfter = 10 * time.Second
)

var errNoLeader = errors.New("no other node is the leader")

// FeedClient receives the feed of whichever node is the leader. It is safe for concurrent use.
type FeedClient struct {
	leader  func() string
	http    *http.Client
	log     *slog.Logger
	changed chan struct{} // has a token when Last has a new result
	asked   chan struct{} // has a token when a keepalive is wanted

	mu       sync.Mutex
	last     LeaderPosition
	received time.Time // of last
	live     bool      // the last request has succeeded
	until    pglogrepl.LSN
}

// NewFeedClient returns a client that does nothing before Run. leader returns the base URL of the leader, or "".
func NewFeedClient(leader func() string, client *http.Client, log *slog.Logger) *FeedClient {
	return &FeedClient{leader: leader, http: client, log: log, changed: make(chan struct{}, 1), asked: make(chan struct{}, 1)}
}

// Last returns the last position and when it was received. live is false while the leader does not answer.
func (c *FeedClient) Last() (p LeaderPosition, received time.Time, live bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last, c.received, c.live
}

// Changed returns a channel that has a value when Last has a new result. Only one goroutine may receive from it.
func (c *FeedClient) Changed() <-chan struct{} { return c.changed }

// Ask has the leader call FeedSource.Ask. It does not block, and calls during one request become one more request.
func (c *FeedClient) Ask(until pglogrepl.LSN) {
	c.mu.Lock()
	c.until = max(c.until, until)
	c.mu.Unlock()
	signal(c.asked)
}

// Run polls the leader until ctx ends, and returns the cause.
func (c *FeedClient) Run(ctx context.Context) error {
	var asking sync.WaitGroup
	defer asking.Wait()
	asking.Go(func() { c.sendAsks(ctx) })
	var known *LeaderPosition
	heard, warned := time.Now(), false
	for ctx.Err() == nil {
		p, err := c.send(ctx, request{Known: known})
		c.set(p, err == nil)
		if err == nil {
			if warned {
				c.log.Info("leader's feed received again")
			}
			known, heard, warned = &p, time.Now(), false
			continue
		}
		if known = nil; !warned && time.Since(heard) > warnAfter && ctx.Err() == nil {
			warned = true
			c.log.Warn("leader's feed not received: reads with a token wait longer at this node", "error", err)
		}
		_ = backoff.Sleep(ctx, retryDelay) // the loop ends with ctx
	}
	return context.Cause(ctx)
}

// set stores the result of a poll.
func (c *FeedClient) set(p LeaderPosition, live bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if live {
		c.last, c.received = p, time.Now()
	}
	if live || c.live {
		signal(c.changed)
	}
	c.live = live
}

// sendAsks sends the calls of Ask. It repeats a request that fails; Run logs why.
func (c *FeedClient) sendAsks(ctx context.Context) {
	for {
		select {
		case <-c.asked:
		case <-ctx.Done():
			return
		}
		c.mu.Lock()
		until := c.until
		c.until = 0
		c.mu.Unlock()
		if _, err := c.send(ctx, request{Ask: true, Until: until}); err != nil {
			_ = backoff.Sleep(ctx, retryDelay) // the loop ends with ctx
			c.Ask(until)
		}
	}
}

// send sends one request to the leader.
func (c *FeedClient) send(ctx context.Context, q request) (p LeaderPosition, err error) {
	base := c.leader()
	if base == "" {
		return p, errNoLeader
	}
	body, err := json.Marshal(q)
	if err != nil {
		return p, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSuffix(base, "/")+FeedPath, bytes.NewReader(body))
	if err != nil {
		return p, err
	}
	r.Header.Set("Content-Type", "application/json")
	answer, err := c.http.Do(r)
	if err != nil {
		return p, err
	}
	defer answer.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(answer.Body, maxMessage)); err != nil {
		return p, fmt.Errorf("read the answer of %s: %w", base, err)
	}
	if answer.StatusCode != http.StatusOK {
		return p, fmt.Errorf("%s answered with %s: %s", base, answer.Status, bytes.TrimSpace(body))
	}
	if err := json.Unmarshal(body, &p); err != nil {
		return p, fmt.Errorf("read the answer of %s: %w", base, err)
	}
	return p, nil
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
