package pgconnect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/secret"
)

// errUnusable is part of the error for a later text of the secret that cannot be tried.
var errUnusable = errors.New("the URL in the changed file is not used")

// setLogin gives an attempt the user and password of a text of the secret. It also reads the files that the URL names
// again: passfile and certificates.
func (c *Config) setLogin(attempt *pgx.ConnConfig, text string) error {
	parsed, err := parse(c.url.First())
	if err != nil {
		return err
	}
	first := parsed.ConnConfig
	attempt.TLSConfig, attempt.Fallbacks, attempt.Password = first.TLSConfig, first.Fallbacks, first.Password
	var choice *secret.Value
	if c.only != "" {
		keepOnly(&attempt.Config, c.only)
	} else if len(Addresses(&attempt.Config)) > 1 {
		trySilentLast(&attempt.Config)
		choice = c.url
	}
	watchDials(&attempt.Config, choice)
	if text == c.url.First() {
		return nil
	}
	if parsed, err = parse(text); err != nil {
		return fmt.Errorf("%w: %w", errUnusable, err)
	}
	later, servers := parsed.ConnConfig, Addresses(&first.Config)
	if later.Database != first.Database || !slices.ContainsFunc(Addresses(&later.Config), func(at string) bool { return slices.Contains(servers, at) }) {
		return fmt.Errorf("%w: another server or database needs a restart", errUnusable)
	}
	attempt.User, attempt.Password, attempt.Database = later.User, later.Password, cmp.Or(attempt.Database, first.User)
	return nil
}

var refusedByPgBouncer = regexp.MustCompile(`authentication failed|no such user|server login has been failing|not permitted to log in`)

// isRefusedLogin reports whether another user or password can help after a failed attempt. The error has a part for
// each host.
func isRefusedLogin(err error) bool {
	switch e := err.(type) { //nolint:errorlint // errors.As finds only the answer of the first host
	case *pgconn.PgError:
		const invalidAuthorization, mayNotConnect, fromPgBouncer = "28", "42501", "08P01"
		return strings.HasPrefix(e.Code, invalidAuthorization) || e.Code == mayNotConnect ||
			e.Code == fromPgBouncer && refusedByPgBouncer.MatchString(e.Message)
	case interface{ Unwrap() []error }:
		return slices.ContainsFunc(e.Unwrap(), isRefusedLogin)
	case interface{ Unwrap() error }:
		return isRefusedLogin(e.Unwrap())
	}
	return errors.Is(err, errUnusable)
}

// leaveRole returns to the login until the transaction ends, unless the role may see and end the login's sessions.
const leaveRole = `SELECT pg_catalog.set_config('role', 'none', true) WHERE NOT pg_catalog.pg_has_role(session_user, 'USAGE')
	AND NOT (pg_catalog.pg_has_role('pg_signal_backend', 'USAGE') AND pg_catalog.pg_has_role('pg_read_all_stats', 'USAGE'))`

// AsLogin runs do in a transaction that may see and terminate the sessions of the connection's user. Postgres hides
// them from a role that the user has taken, as with ALTER ROLE … SET role.
func AsLogin(ctx context.Context, conn *pgx.Conn, do func() error) error {
	return pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{BeginQuery: "BEGIN; " + leaveRole}, func(pgx.Tx) error { return do() })
}
