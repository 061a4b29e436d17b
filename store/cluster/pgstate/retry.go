package pgstate

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/journal"
)

const (
	// requestTimeout limits one attempt of a small request. A network that drops all packets reports no error.
	requestTimeout = 5 * time.Second
	// slowestTransfer is the rate in bytes per second from which the additional time of a large request follows.
	slowestTransfer = 1 << 20
	retryDelayMin   = 20 * time.Millisecond
	retryDelayMax   = 500 * time.Millisecond
)

// timeoutFor returns the time limit for an attempt that transfers the given number of bytes.
func timeoutFor(bytes int) time.Duration {
	return requestTimeout + time.Duration(bytes/slowestTransfer)*time.Second
}

// within returns a context that also ends when life does.
func within(ctx, life context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	if life.Err() != nil {
		cancel(context.Cause(life))
	}
	stop := context.AfterFunc(life, func() { cancel(context.Cause(life)) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// once runs a request without repeating it. An error that can end by itself wraps journal.ErrUnreachable.
func (s *State) once(ctx context.Context, p *pool, timeout time.Duration, do request) error {
	ctx, done := within(ctx, s.life)
	defer done()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	err := p.run(ctx, timeout, do)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("%w: %w", context.Cause(ctx), err)
	case isTransient(err):
		return fmt.Errorf("%w: %w", journal.ErrUnreachable, err)
	}
	return s.explain(err)
}

// store has what the control store and the log share.
type store struct {
	*State
	cluster.Opened
}

// Close ends the store's requests. The state stays open.
func (s *store) Close() error { return s.Opened.Close() }

func (s *State) newStore(fence cluster.Fence) store {
	return store{State: s, Opened: cluster.Open(s.life, fence, errClosed)}
}

// repeat runs a request until it succeeds, fails permanently, or ctx ends.
func (s *store) repeat(ctx context.Context, p *pool, timeout time.Duration, do request) error {
	ctx, done := within(ctx, s.Life)
	defer done()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return backoff.Repeat(ctx, backoff.Config{Min: retryDelayMin, Max: retryDelayMax}, func() (bool, error) {
		err := p.run(ctx, timeout, do)
		switch {
		case err != nil && ctx.Err() != nil:
			return false, fmt.Errorf("%w: %w", context.Cause(ctx), err)
		case !isTransient(err):
			if s.away.Load() && s.away.Swap(false) {
				s.log.Info("state database answers again")
			}
			return false, s.explain(err)
		case !s.away.Swap(true):
			s.log.Warn("request to the state database failed; trying again", "error", err)
		}
		return true, err
	})
}
