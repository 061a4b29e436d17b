package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
)

// TerminateSessions ends the Postgres sessions of a node that has stopped sending heartbeats. A stopped or
// cut-off process keeps its locks until the server notices, which can take minutes.
//
// Eviction only shortens a take-over. The terms of duties keep the node from writing.

// timeout limits one call of TerminateSessions.
const timeout = 5 * time.Second

// TerminateSessions terminates the sessions whose application_name is applicationName, or begins with it and a space. It covers the
// user and the database of url, because a copy of a deployment in another database has the same names. It does not wait
// for the sessions to end.
func TerminateSessions(ctx context.Context, url *secret.Value, applicationName string) error {
	if applicationName == "" {
		return errors.New("evict: no application name")
	}
	if err := terminate(ctx, url, applicationName); err != nil {
		return fmt.Errorf("terminate the sessions of %q: %w", applicationName, err)
	}
	return nil
}

func terminate(ctx context.Context, url *secret.Value, applicationName string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := pgconnect.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close(ctx)) }()
	return pgconnect.AsLogin(ctx, conn, func() error {
		_, err := conn.Exec(ctx, `SELECT pg_catalog.pg_terminate_backend(pid) FROM pg_catalog.pg_stat_activity
		WHERE usename = session_user AND datname = pg_catalog.current_database() AND pid <> pg_catalog.pg_backend_pid()
		  AND pg_catalog.starts_with(application_name || ' ', $1::text || ' ')`, applicationName)
		return err
	})
}
