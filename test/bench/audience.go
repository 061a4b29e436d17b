package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/test/livetest"
)

// followedView is the view of the notes that users subscribe to.
const followedView = "followed"

// errLeft is the cause for which an audience ends without a failure.
var errLeft = errors.New("the measurement is over")

// audience has the live queries of end users, and records when they get changes. A stream that ends is a failure.
type audience struct {
	*daemon
	marks   int // the highest mark of a change so far
	readers sync.WaitGroup
	end     context.CancelCauseFunc
	cause   func() error

	mu        sync.Mutex
	delivered map[int][]noteEvent // by note, in the order of arrival
}

// noteEvent is the time at which a note with a mark was committed or delivered. The marks of a note increase.
type noteEvent struct {
	id, mark int
	at       time.Time
}

// newAudience also returns the context for its methods, which ends when a stream fails.
func newAudience(ctx context.Context, d *daemon) (*audience, context.Context) {
	ctx, end := context.WithCancelCause(ctx)
	return &audience{daemon: d, end: end, cause: func() error { return context.Cause(ctx) }, delivered: map[int][]noteEvent{}}, ctx
}

// leave closes all streams. It returns the failure of the first one that has ended earlier.
func (a *audience) leave() error {
	a.end(errLeft)
	a.readers.Wait()
	if err := a.cause(); !errors.Is(err, errLeft) {
		return err
	}
	return nil
}

// subscribe opens the live query of a user's notes, and waits for its first result. A stalled user reads only the
// headers of the answer.
func (a *audience) subscribe(ctx context.Context, user int) error {
	dialer := new(net.Dialer)
	if isStalled(user) {
		dialer.Control = shrinkSocket
	}
	c, err := connectHTTP(ctx, dialer, a.base)
	if err != nil {
		return err
	}
	res, err := c.get(fmt.Sprintf("/v1/live/%s?owner=user-%d", followedView, user), a.users.tokens[user]) //nolint:bodyclose // ctx closes the socket
	if err != nil || isStalled(user) {
		return err
	}
	events := livetest.NewReader(res.Body)
	batch, err := readBatch(events, user, nil)
	if err == nil && len(batch) != notesOfUser {
		err = fmt.Errorf("the first result of user %d has %d notes", user, len(batch))
	}
	if err == nil {
		a.readers.Go(func() { a.end(a.record(events, user, batch)) })
	}
	return err
}

// record records the batches of a stream until it fails. It reuses the memory of batch.
func (a *audience) record(events *livetest.Reader, user int, batch []noteEvent) (err error) {
	for {
		if batch, err = readBatch(events, user, batch[:0]); err != nil {
			return err
		}
		now := time.Now()
		a.mu.Lock()
		for _, e := range batch {
			e.at = now
			a.delivered[e.id] = append(a.delivered[e.id], e)
		}
		a.mu.Unlock()
	}
}

// readBatch appends the puts up to the next current event. It does not decode JSON, which would cost more than sending.
func readBatch(events *livetest.Reader, user int, batch []noteEvent) ([]noteEvent, error) {
	for {
		e, err := events.Next()
		if err != nil {
			return nil, fmt.Errorf("the stream of user %d has ended: %w", user, err)
		}
		switch id := numberAfter(e.Data, `"id":"`); {
		case string(e.Name) == "current":
			return batch, nil
		case string(e.Name) == "put" && id/notesOfUser == user && numberAfter(e.Data, `"margin":`) < 0:
			batch = append(batch, noteEvent{id: id, mark: numberAfter(e.Data, `"mark":`)})
		case len(e.Name) > 0 && string(e.Name) != "start":
			return nil, fmt.Errorf("user %d got the event %s: %s", user, e.Name, e.Data)
		}
	}
}

// delivery waits until the owner of a note has a change or a later one, and returns when it arrived.
func (a *audience) delivery(ctx context.Context, change noteEvent) (time.Time, error) {
	for {
		a.mu.Lock()
		delivered := a.delivered[change.id]
		a.mu.Unlock()
		for _, e := range delivered {
			if e.mark >= change.mark {
				return e.at, nil
			}
		}
		if err := backoff.Sleep(ctx, statusEvery); err != nil {
			return time.Time{}, fmt.Errorf("change %d of note %d was not delivered: %w", change.mark, change.id, err)
		}
	}
}
