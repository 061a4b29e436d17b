package harness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

const (
	pollIntervalMin = 2 * time.Millisecond
	pollIntervalMax = 100 * time.Millisecond
)

// Stage is a state that a starting daemon reaches. Its value is the route that answers with 200 from then on.
type Stage string

// Tests wait for Working, unless their daemon cannot reach it or they test an earlier moment.
const (
	// Working means that every view can be read and is kept up to date, and that all relays, queues and processes run.
	// The route covers only the views, so Await also reads the status.
	Working Stage = "/readyz"

	Listening   Stage = "/healthz"             // it has read its files, and may still refuse requests
	Accepting   Stage = "/v1/views"            // it accepts requests such as apply, even if a view is paused
	Readable    Stage = "/readyz?for=reads"    // a load balancer would send it reads
	CanTakeOver Stage = "/readyz?for=takeover" // the node could replace the leader
)

// ErrEnded is the error of Await for a daemon that has ended.
var ErrEnded = errors.New("the daemon has ended")

// client leaves no connection open, which would delay the stop of a daemon.
var client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}

// API is the address of a daemon, in a process of its own or in this one.
type API struct {
	URL        string          // with the prefix, if there is one
	Credential string          // must allow reading the status; empty for an open API
	Ended      <-chan struct{} // closed when the daemon has ended
}

// Await blocks until the daemon has reached a stage. It returns ErrEnded if the daemon ends first. If the time passes or
// ctx ends first, the error includes the daemon's last answer.
func (a API) Await(ctx context.Context, stage Stage, within time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	var last error
	for pause := pollIntervalMin; ; pause = min(2*pause, pollIntervalMax) {
		err := a.check(ctx, stage)
		select {
		case <-a.Ended: // an answer may be from another daemon at the same address
			return ErrEnded
		default:
		}
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return fmt.Errorf("wait %v for the daemon: %w: %w", within, context.Cause(ctx), last)
		}
	}
}

// check returns an error unless the daemon has reached a stage.
func (a API) check(ctx context.Context, stage Stage) error {
	if _, err := a.get(ctx, string(stage)); err != nil || stage != Working {
		return err
	}
	body, err := a.get(ctx, "/v1/status")
	if err != nil {
		return err
	}
	var status struct {
		Projectors []struct{ Projector, View, State string }
	}
	if err := json.Unmarshal(body, &status); err != nil {
		return fmt.Errorf("/v1/status: %w", err)
	}
	for _, p := range status.Projectors {
		if p.View == "" && p.State != "running" && p.State != "retrying" && p.State != "waiting" {
			return fmt.Errorf("%s is %s", p.Projector, p.State)
		}
	}
	return nil
}

// get returns the body of an answer with status 200.
func (a API) get(ctx context.Context, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, a.URL+path, nil)
	if err != nil {
		return nil, err
	}
	if a.Credential != "" {
		req.Header.Set("Authorization", "Bearer "+a.Credential)
	}
	answer, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %s", path, answer.Status, body)
	}
	return body, err
}
