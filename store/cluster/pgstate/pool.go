package pgstate

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/pgconnect"
)

// request uses a connection. It must leave no transaction open.
type request func(ctx context.Context, conn *connection) error

// pool has a limited number of connections. Unlike pgxpool, it replaces a broken connection at once, and does not wait
// until an unreachable server has confirmed its end.
type pool struct {
	state *State
	slots chan struct{}    // has an element for each request in progress
	idle  chan *connection // as large as slots

	// ordered is set for a pool of one connection whose requests must take effect in order.
	ordered  bool
	previous session // of the last connection; guarded by slots
}

func newPool(s *State, size int) *pool {
	return &pool{state: s, slots: make(chan struct{}, size), idle: make(chan *connection, size)}
}

// run runs a request once. The timeout begins when a connection is free.
func (p *pool) run(ctx context.Context, timeout time.Duration, do request) error {
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if p.state.life.Err() != nil {
		return errClosed
	}
	c, err := p.take(ctx)
	if err != nil {
		return err
	}
	attempt, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err = do(attempt, c)
	switch {
	case err == nil && !c.IsClosed():
	case c.IsClosed() || attempt.Err() != nil || code(err) == codeReadOnly:
		c.close()
		if ctx.Err() == nil {
			p.state.breaks.Add(1)
		}
		if err == nil {
			return nil
		}
		return lostError{err}
	}
	p.idle <- c
	return err
}

// take returns an idle connection or a new one. When one connection has broken, the others probably have, too.
func (p *pool) take(ctx context.Context) (*connection, error) {
	for {
		select {
		case c := <-p.idle:
			if c.breaks == p.state.breaks.Load() {
				return c, nil
			}
			c.close()
		default:
			return p.open(ctx)
		}
	}
}

func (p *pool) open(ctx context.Context) (*connection, error) {
	s := p.state
	ctx, cancel := context.WithTimeout(ctx, requestTimeout+time.Duration(1+len(s.settings.Fallbacks))*s.settings.HostTimeout())
	defer cancel()
	c, err := s.connectWatching(ctx)
	if err != nil || !p.ordered {
		return c, err
	}
	if err := endSession(ctx, c, p.previous); err != nil {
		c.close()
		return nil, lostUnlessRefused(fmt.Errorf("end the previous session: %w", err))
	}
	p.previous = c.session
	return c, nil
}

// terminateSession returns a row while a session exists. After a change of the user, the server may hide when the
// session began. It cannot be terminated then, but must still be awaited, because it may commit.
const terminateSession = `SELECT CASE WHEN backend_start = $2 THEN pg_terminate_backend(pid) END FROM pg_stat_get_activity($1)
	WHERE backend_start = $2 OR backend_start IS NULL AND usesysid = $3`

// endSession terminates a session, and blocks until it has ended.
func endSession(ctx context.Context, conn *connection, old session) error {
	if old.pid == 0 {
		return nil
	}
	return backoff.Repeat(ctx, backoff.Config{Min: time.Millisecond, Max: 100 * time.Millisecond}, func() (bool, error) {
		var found pgconn.CommandTag
		err := pgconnect.AsLogin(ctx, conn.Conn, func() (err error) {
			found, err = conn.Exec(ctx, terminateSession, old.pid, old.started, old.user)
			return err
		})
		return err == nil && found.RowsAffected() > 0, err
	})
}

// close waits for the requests in progress, and closes the connections. The state's life has ended.
func (p *pool) close() {
	for range cap(p.slots) {
		p.slots <- struct{}{}
	}
	for len(p.idle) > 0 {
		(<-p.idle).close()
	}
	for range cap(p.slots) {
		<-p.slots
	}
}
