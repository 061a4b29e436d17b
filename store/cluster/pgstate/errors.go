package pgstate

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/store/cluster"
)

// ErrNoState means that the schema does not have the tables of a deployment.
var ErrNoState = errors.New("nothing is stored there")

var (
	errPooler = diag.BadInput(errors.New("journal.url leads to a connection pooler, such as PgBouncer, but the journal needs sessions of its own; " +
		"put the host and port of Postgres itself into journal.url"))
	errReadOnly = errors.New("the server is a standby, or default_transaction_read_only is on; " +
		"let journal.url name the primary, or all servers that can become it")
)

// errClosed is the error of a state or store that was closed.
const errClosed = cluster.ClosedError("the state database")

// lostError is the error of a connection that broke or could not be opened.
type lostError struct{ error }

func (e lostError) Unwrap() error { return e.error }

// lostUnlessRefused returns a lostError unless the server has answered with an error. A login that is being
// rotated counts as lost.
func lostUnlessRefused(err error) error {
	if code(err) != "" && !errors.Is(err, secret.ErrRotating) {
		return err
	}
	return lostError{err}
}

// SQLSTATE codes that decide what happens next.
const (
	codeUniqueViolation  = "23505"
	codeReadOnly         = "25006"
	codeNoDatabase       = "3D000"
	codeUndefinedSchema  = "3F000"
	codeDenied           = "42501"
	codeUndefinedTable   = "42P01"
	codeDuplicateTable   = "42P07"
	codeLockNotAvailable = "55P03"
	codeTerminated       = "57P01"
	codeDependentObjects = "2BP01"
	classCredentials     = "28"
)

// transientClasses are connection errors, rolled back transactions, missing resources such as disk space, interventions
// such as a shutdown, and errors of the server's system.
var transientClasses = []string{"08", "40", "53", "57", "58"}

// code returns the SQLSTATE of an error, or "" if the server did not answer.
func code(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

func class(err error) string {
	c := code(err)
	return c[:min(len(c), 2)]
}

// isTransient reports whether an error can end by itself. A failover can end errReadOnly.
func isTransient(err error) bool {
	if err == nil {
		return false
	}
	_, lost := errors.AsType[lostError](err)
	return lost || errors.Is(err, errReadOnly) || code(err) == codeLockNotAvailable || slices.Contains(transientClasses, class(err))
}

// IsTerminated reports whether another session or a shutdown has ended the session.
func IsTerminated(err error) bool { return code(err) == codeTerminated }

// isMissing reports whether a table or the schema does not exist.
func isMissing(err error) bool {
	return code(err) == codeUndefinedTable || code(err) == codeUndefinedSchema
}

// explain adds the fix to a permanent error of the server.
func (s *State) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case code(err) == codeDenied:
		return diag.BadInput(fmt.Errorf("%w; the role of journal.url must be allowed to connect, and must own the tables in schema %s. All nodes need the same role",
			err, s.schema))
	case class(err) == classCredentials:
		return diag.BadInput(fmt.Errorf("%w; check user and password in journal.url", err))
	case code(err) == codeNoDatabase:
		return diag.BadInput(fmt.Errorf("%w; create the database that journal.url names", err))
	case isMissing(err):
		return fmt.Errorf("%w; a table was dropped from schema %s: restore it from a backup", err, s.schema)
	}
	return err
}

func errFenced(d cluster.Duty) error {
	return fmt.Errorf("%w: term %d of duty %s has ended", cluster.ErrFenced, d.Term, d.Name)
}
