package pgconnect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/internal/secret"
)

// Connect opens a connection that needs no settings. It prepares no named statements, which would stay in the session
// of a pooler.
func Connect(ctx context.Context, url *secret.Value) (*pgx.Conn, error) {
	c, err := Parse(url)
	if err != nil {
		return nil, err
	}
	c.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	return c.Connect(ctx)
}

// Connect opens a connection. If the login is refused and its file has changed, it tries the new one.
func (c *Config) Connect(ctx context.Context) (*pgx.Conn, error) {
	text := c.url.Text()
	conn, err := c.connectAs(ctx, text)
	if isRefusedLogin(err) {
		if changed, unread := c.url.Renew(text); unread != nil {
			err = fmt.Errorf("%w; %w", err, unread)
		} else if changed {
			conn, err = c.connectAs(ctx, c.url.Text())
		}
	}
	if err != nil {
		return nil, c.Explain(err)
	}
	c.url.MarkAccepted()
	conn.PgConn().CustomData()[configKey] = c
	return conn, nil
}

// Explain passes a refused login to secret.Value.Refusal. Connect does this itself, but a pool does not.
func (c *Config) Explain(err error) error {
	if _, failed := errors.AsType[*pgconn.ConnectError](err); failed && isRefusedLogin(err) || errors.Is(err, errUnusable) {
		return c.url.Refusal(err)
	}
	return err
}

// configKey names the Config of a connection in its custom data.
const configKey = "pgconnect"

// Another opens a connection with the settings of an open one, and with the present login.
func Another(ctx context.Context, conn *pgx.Conn) (*pgx.Conn, error) {
	if c, ok := conn.PgConn().CustomData()[configKey].(*Config); ok {
		return c.Connect(ctx)
	}
	return pgx.ConnectConfig(ctx, conn.Config()) // a program that uses package cdc has opened it
}

func (c *Config) connectAs(ctx context.Context, text string) (*pgx.Conn, error) {
	attempt := c.Copy()
	if err := c.setLogin(attempt, text); err != nil {
		return nil, err
	}
	attempt.ConnectTimeout = c.HostTimeout()
	hosts := len(Addresses(&c.Config))
	if deadline, ok := ctx.Deadline(); ok && hosts > 1 && c.only == "" { // a silent host must leave time for the others
		attempt.ConnectTimeout = min(attempt.ConnectTimeout, time.Until(deadline)/time.Duration(hosts))
	}
	if !c.url.IsStored(text) { // a pooler reports the server's refusal only at the first statement
		attempt.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
			ctx, cancel := context.WithTimeout(ctx, attempt.ConnectTimeout)
			defer cancel()
			return conn.Ping(ctx)
		}
	}
	return pgx.ConnectConfig(ctx, attempt)
}

// Pool returns a pool that connects when it is first used. configure sets its size and hooks.
func (c *Config) Pool(configure func(*pgxpool.Config)) (*pgxpool.Pool, error) {
	pool := c.pool.Copy()
	pool.ConnConfig.ConnectTimeout = c.HostTimeout()
	pool.PingTimeout = cmp.Or(pool.PingTimeout, c.HostTimeout())
	pool.ConnConfig.AfterConnect = func(context.Context, *pgconn.PgConn) error {
		c.url.MarkAccepted()
		return nil
	}
	configure(pool)
	callers := pool.BeforeConnect
	pool.BeforeConnect = func(ctx context.Context, attempt *pgx.ConnConfig) error {
		if callers != nil {
			if err := callers(ctx, attempt); err != nil {
				return err
			}
		}
		if err := c.chooseLogin(ctx); err != nil {
			return err
		}
		return c.setLogin(attempt, c.url.Text())
	}
	return pgxpool.NewWithConfig(context.Background(), pool)
}

// chooseLogin opens one more connection if the file differs from the login in use. A pool cannot repeat an attempt, so
// it must know beforehand which of the two the server accepts.
func (c *Config) chooseLogin(ctx context.Context) error {
	if c.url.IsStored(c.url.Text()) {
		return nil
	}
	conn, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	return conn.Close(ctx)
}
