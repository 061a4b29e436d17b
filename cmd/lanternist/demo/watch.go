package demo

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors"
)

// maxFrameBytes limits one message of the status stream.
const maxFrameBytes = 4 << 20

// rate is the number of events that a leader has journaled in one second.
type rate struct {
	Time   time.Time
	Events float64
}

// watch follows the status of the current leader until ctx ends.
func (c *cluster) watch(ctx context.Context) error {
	client := outgoing.Options{NoKeepAlive: true, NoProxy: true, Redirect: outgoing.FollowRedirects}.Client()
	for backoff.Sleep(ctx, askEvery) == nil {
		if err := c.readStream(ctx, client); err != nil {
			return err
		}
	}
	return nil
}

// readStream reads the status stream until it ends. A missing leader and a broken connection are no errors.
func (c *cluster) readStream(ctx context.Context, client *http.Client) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.Listen+"/v1/status/stream", nil)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return nil // the caller connects again
	}
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, maxFrameBytes)
	for lines.Scan() {
		var frame struct {
			Status wire.Status
			Rates  []rate
		}
		// The last line of a killed leader may be incomplete.
		if data, ok := bytes.CutPrefix(lines.Bytes(), []byte("data: ")); ok && json.Unmarshal(data, &frame) == nil {
			if err := c.note(&frame.Status, frame.Rates); err != nil {
				return err
			}
		}
	}
	return nil
}

// note stores the status of a leader, and announces a new leader.
func (c *cluster) note(s *wire.Status, rates []rate) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.Cluster == nil || s.Cluster.Leader != s.Cluster.Node || termOf(s) < termOf(&c.status) {
		return nil
	}
	for _, r := range rates {
		if r.Time.After(c.sampled) {
			c.events, c.sampled = c.events+r.Events, r.Time
		}
	}
	former := c.status
	if c.status = *s; termOf(s) == termOf(&former) {
		return nil
	}
	for _, p := range former.Projectors {
		c.written += p.Documents
	}
	c.leader = s.Cluster.Leader
	if err := c.writeLeader(); err != nil {
		return fmt.Errorf("store the leader's process id: %w", err)
	}
	c.say("Node %s is the leader.", c.leader)
	return nil
}

// termOf returns the leader's term, or 0.
func termOf(s *wire.Status) uint64 {
	if s.Cluster == nil {
		return 0
	}
	for _, d := range s.Cluster.Duties {
		if d.Name == "source" {
			return d.Term
		}
	}
	return 0
}

func (c *cluster) progress() (events uint64, all []projectors.Status) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.status.Projectors {
		if p.View != "" {
			all = append(all, p.Status)
		}
	}
	return uint64(c.events), all
}
