package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
)

// A stopped or cut-off node keeps its transactions and locks in Postgres until the server notices, which can take
// minutes. So other nodes end its sessions.
//
// Eviction only shortens a take-over. The terms of duties keep the node from writing.

// timeout limits one call of TerminateSessions.
const timeout = 5 * time.Second

// Sessions selects some sessions of a node, as a condition on pg_stat_activity.
type Sessions string

const (
	// AllSessions selects every session.
	AllSessions Sessions = "true"
	// StalledWriters selects the sessions whose transaction has written, and has been open for two seconds.
	StalledWriters Sessions = "backend_xid IS NOT NULL AND xact_start < pg_catalog.now() - interval '2 seconds'"
)

// TerminateSessions terminates the selected sessions whose application_name is applicationName, or begins with it and a
// space. It covers the user and the database of url, because a copy of a deployment in another database has the same
// names. It does not wait for the sessions to end.
func TerminateSessions(ctx context.Context, url *secret.Value, applicationName string, which Sessions) error {
	if applicationName == "" {
		return errors.New("evict: no application name")
	}
	if err := terminate(ctx, url, applicationName, which); err != nil {
		return fmt.Errorf("terminate the sessions of %q: %w", applicationName, err)
	}
	return nil
}

func terminate(ctx context.Context, url *secret.Value, applicationName string, which Sessions) (err error) {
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
		  AND pg_catalog.starts_with(application_name || ' ', $1::text || ' ') AND `+string(which), applicationName)
		return err
	})
}
