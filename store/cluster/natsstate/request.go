package natsstate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/journal"
)

const (
	// requestTimeout limits one small request. The servers drop requests during an election.
	requestTimeout = 2 * time.Second
	// moveAfter is how long a connection may have no successful write before a failure moves it to another server.
	moveAfter     = 1500 * time.Millisecond
	retryDelayMin = 5 * time.Millisecond
	retryDelayMax = 250 * time.Millisecond
)

// errClosed is the error of a state or store that was closed.
const errClosed = cluster.ClosedError("the NATS servers")

// request has one or more requests to the servers. Its context has no deadline, so each has the limit requestTimeout.
type request func(context.Context) error

// within returns a context that ends when ctx or life does, but reports no deadline.
func within(ctx, life context.Context) (context.Context, func()) {
	inner, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	follow := func(outer context.Context) func() bool {
		if outer.Err() != nil {
			cancel(context.Cause(outer))
		}
		return context.AfterFunc(outer, func() { cancel(context.Cause(outer)) })
	}
	stopLife, stop := follow(life), follow(ctx)
	return inner, func() {
		stop()
		stopLife()
		cancel(nil)
	}
}

// attempt runs a request once. An error that can end by itself wraps journal.ErrUnreachable.
func (s *State) attempt(ctx, life context.Context, do request) error {
	ctx, done := within(ctx, life)
	defer done()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	err := do(ctx)
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if _, broken := errors.AsType[*net.OpError](err); !broken && !natsconn.Passes(err) {
		return err
	}
	s.moveConnection()
	if errors.Is(err, journal.ErrUnreachable) {
		return err
	}
	return fmt.Errorf("%w: %w", journal.ErrUnreachable, err)
}

// retry runs a request until it succeeds, fails permanently, or ctx or life ends.
func (s *State) retry(ctx, life context.Context, do request) error {
	return backoff.Repeat(ctx, backoff.Config{Min: retryDelayMin, Max: retryDelayMax}, func() (bool, error) {
		err := s.attempt(ctx, life, do)
		switch unreachable := errors.Is(err, journal.ErrUnreachable); {
		case ctx.Err() != nil:
			return false, err
		case !unreachable && !isBusy(err):
			if s.away.Load() && life.Err() == nil && s.away.Swap(false) {
				s.log.Info("NATS servers answer again")
			}
			return false, err
		case unreachable && !s.away.Swap(true):
			s.log.Warn("request to the NATS servers failed, trying again", "error", err)
		}
		return true, err
	})
}

// once is attempt on a verified connection.
func (s *State) once(ctx context.Context, do request) error {
	return s.attempt(ctx, s.life, s.onVerified(do))
}

// repeat is retry on a verified connection.
func (s *State) repeat(ctx, life context.Context, do request) error {
	return s.retry(ctx, life, s.onVerified(do))
}

// onVerified makes a request fail unless a write has succeeded on its connection. Otherwise the connection could lead to
// a server that was cut off, and that lacks this process's own writes.
func (s *State) onVerified(do request) request {
	return func(ctx context.Context) error {
		connection := s.connection()
		if s.verified.Load() != connection {
			if _, err := s.publish(ctx, s.message(keyProbe, nil)); err != nil {
				return err
			}
			s.verified.Store(connection)
		}
		err := do(ctx)
		if s.connection() != connection {
			return nats.ErrDisconnected
		}
		return err
	}
}

// connection returns the number of the current connection, beginning with 1.
func (s *State) connection() uint64 { return s.conn.Stats().Reconnects + 1 }

func (s *State) settle() {
	now := time.Now()
	s.settled.Store(&now)
}

// moveConnection connects to the next server if the current one has acknowledged no write for some time. A server that is
// cut off from the others still answers pings, so the client would stay with it.
func (s *State) moveConnection() {
	settled, now := s.settled.Load(), time.Now()
	if now.Sub(*settled) < moveAfter || !s.conn.IsConnected() || !s.settled.CompareAndSwap(settled, &now) {
		return
	}
	if err := s.conn.ForceReconnect(); err != nil {
		s.log.Debug("connection not moved to another NATS server", "error", err)
	}
}
