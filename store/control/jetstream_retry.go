package control

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/natsconn"
)

const (
	// requestTimeout bounds one attempt.
	requestTimeout = 5 * time.Second
	// readPatience bounds a read with all its attempts: a client may wait for the answer.
	readPatience  = 10 * time.Second
	retryDelayMin = 20 * time.Millisecond
	retryDelayMax = 2 * time.Second
)

// change makes a change, and repeats it until a server has acknowledged it or ctx ends. Repeating is safe: a change
// sets or removes a key.
func (s *jetStreamStore) change(ctx context.Context, request func(context.Context) error) error {
	return s.repeat(ctx, request)
}

// read is change for requests that change nothing. It gives up after readPatience.
func (s *jetStreamStore) read(ctx context.Context, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, readPatience)
	defer cancel()
	return s.repeat(ctx, request)
}

func (s *jetStreamStore) repeat(ctx context.Context, request func(context.Context) error) error {
	return backoff.Repeat(ctx, backoff.Config{Min: retryDelayMin, Max: retryDelayMax}, func() (bool, error) {
		if ctx.Err() != nil {
			return false, context.Cause(ctx)
		}
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		err := natsconn.ExplainSize(request(attempt))
		if err == nil || !natsconn.Passes(err) {
			if s.away.Swap(false) {
				s.log.Info("control store answers again")
			}
			return false, closedError(err)
		}
		if !s.away.Swap(true) {
			s.log.Warn("control store does not answer, trying again", "error", err)
		}
		return true, err
	})
}
