package cdc

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/pgconnect"
)

// ErrPooler means that the URL leads to a connection pooler. The text of the error has the fix.
var ErrPooler = errors.New("connection pooler")

// poolerError is an ErrPooler with its explanation.
type poolerError struct{ what, fix string }

func (e *poolerError) Error() string { return e.what + "; " + e.fix }

func (e *poolerError) Unwrap() error { return ErrPooler }

// newPoolerError returns the error for a pooler. evidence is how it was recognized.
func newPoolerError(pc *pgconn.Config, evidence string) error {
	e := &poolerError{
		what: fmt.Sprintf("%s is a connection pooler, such as PgBouncer (%s): replication needs a direct connection to Postgres", addresses(pc), evidence),
		fix:  "put the host and port of Postgres itself into source.url, not those of the pooler",
	}
	switch providerOfHost(pc.Host) {
	case neon:
		e.fix = "take -pooler out of the host name in source.url: " + strings.Replace(pc.Host, "-pooler.", ".", 1)
	case supabase:
		e.fix = "put the host and port of the direct connection into source.url: db.PROJECT.supabase.co:5432"
	}
	return e
}

// explainPooler returns an ErrPooler if a pooler has refused the settings of a new connection, or else err.
func explainPooler(pc *pgconn.Config, err error) error {
	if message, ok := pgconnect.PoolerRefusal(err); ok {
		return newPoolerError(pc, message)
	}
	return err
}

// refusePooler returns an ErrPooler if a pooler has accepted a new connection.
func refusePooler(ctx context.Context, pc *pgconn.Config, conn *pgconn.PgConn) error {
	pooled, err := pgconnect.Pooled(ctx, pc, conn)
	if pooled {
		return newPoolerError(pc, "its sessions are not started for this client")
	}
	return err
}
