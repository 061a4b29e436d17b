package client

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// silenceMax is how long a stream may be silent before the connection is considered lost. The daemon sends a heartbeat
// every 15s.
const silenceMax = time.Minute

// Follow calls handle for each event, in commit order. It returns the cause of ctx when ctx is done, and the error of
// handle when handle fails. If the connection ends, it reconnects and continues after the last event that was handled:
// each event comes once. To continue in a later call, use the Offset of that event as From. Follow also returns errors
// that a retry does not solve, such as ErrGone if events are no longer retained.
func (c *Client) Follow(ctx context.Context, q EventQuery, handle func(*Event) error) error {
	f := &follower{client: c, query: q.values(), handle: handle, pauses: backoff.New(backoff.Config{Min: 100 * time.Millisecond})}
	for {
		err := f.connect(ctx)
		switch {
		case f.failed != nil:
			return f.failed
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case isFinal(err):
			return err
		}
		if err := f.pauses.Wait(ctx); err != nil {
			return err
		}
	}
}

// isFinal reports whether the daemon would give the same answer again.
func isFinal(err error) bool {
	problem, ok := errors.AsType[*Error](err)
	return ok && problem.Status <= http.StatusInternalServerError && problem.Status != http.StatusTooManyRequests
}

// follower reads server-sent events over as many connections as it takes.
type follower struct {
	client *Client
	query  url.Values
	handle func(*Event) error
	last   string // id of the last block, after which the next connection resumes
	failed error  // of handle
	pauses backoff.Backoff
}

// connect handles the events of one connection until it ends.
func (f *follower) connect(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(silenceMax, cancel)
	defer silence.Stop()
	header := http.Header{"Accept": {"text/event-stream"}}
	if f.last != "" {
		header.Set("Last-Event-ID", f.last)
	}
	res, err := f.client.send(ctx, http.MethodGet, "/v1/events/stream", f.query, nil, header)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	lines := bufio.NewReader(res.Body)
	b := block{}
	for {
		line, err := readLine(lines)
		if err != nil {
			return fmt.Errorf("follow events: %w", err) // a block that was cut off is sent again
		}
		silence.Reset(silenceMax)
		if len(line) > 0 {
			b.add(line)
			continue
		}
		silence.Stop() // handle may take any time
		if err := f.take(&b); err != nil {
			return err
		}
		silence.Reset(silenceMax)
		f.pauses.Reset()
		b = block{}
	}
}

// take handles a block.
func (f *follower) take(b *block) error {
	switch {
	case b.event == "problem":
		return problemOf(b.data)
	case len(b.data) > 0:
		e := &Event{}
		if err := json.Unmarshal(b.data, e); err != nil {
			f.failed = fmt.Errorf("event %s: %w", b.id, err)
			return f.failed
		}
		if f.failed = f.handle(e); f.failed != nil {
			return f.failed
		}
	}
	if b.id != "" {
		f.last = b.id
	}
	return nil
}

// block is a server-sent event: lines up to an empty one.
type block struct {
	id, event string
	data      []byte
}

// add reads a line: "name: value". The data of the daemon's blocks is one line.
func (b *block) add(line []byte) {
	name, value, _ := bytes.Cut(line, []byte(":"))
	value = bytes.TrimPrefix(value, []byte(" "))
	switch string(name) {
	case "id":
		b.id = string(value)
	case "event":
		b.event = string(value)
	case "data":
		b.data = append(b.data, value...)
	}
}

// readLine returns a line without its end, of at most answerMax bytes. It is valid until the next call.
func readLine(r *bufio.Reader) ([]byte, error) {
	var long []byte
	for {
		part, err := r.ReadSlice('\n')
		if err == nil && long == nil {
			return bytes.TrimRight(part, "\r\n"), nil
		}
		if long = append(long, part...); len(long) > answerMax {
			return nil, errors.New("a line is too long")
		}
		switch {
		case err == nil:
			return bytes.TrimRight(long, "\r\n"), nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		}
	}
}
