package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/projectors/sink"
)

// SQLSTATE codes that decide what happens next.
const (
	codeUndefinedTable     = "42P01"
	codeUndefinedColumn    = "42703"
	codeNoUniqueIndex      = "42P10" // for ON CONFLICT
	codeUndefinedSchema    = "3F000"
	codeUndefinedFile      = "58P01"
	codeDenied             = "42501"
	codeUniqueViolation    = "23505"
	codeLockNotAvailable   = "55P03"
	codeReadOnly           = "25006"
	codeNoDatabase         = "3D000"
	codeCanceled           = "57014"
	codeTransactionTimeout = "25P04"
	codeInUse              = "2BP01" // other objects depend on it
	codeWrongObject        = "42809"
	codeCorruptData        = "XX001"
	codeCorruptIndex       = "XX002"
	classCredentials       = "28"
	classData              = "22"
	classLimit             = "54"
)

const (
	hintRights      = "grant the user of the postgres section CREATE on the database, or create the schema with this user as its owner; lanternist check names other missing rights"
	hintCredentials = "check user and password in the url of the postgres section"
	hintDatabase    = "create the database that the url of the postgres section names"
	hintEncoding    = "name another database in postgres.url; create it with: CREATE DATABASE views TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'"
	hintRebuild     = "run: lanternist rebuild VIEW"
	hintStatement   = "undo changes of the tables and SQL views in postgres.schema, or correct the view; then run: lanternist rebuild VIEW"
	hintInUse       = "drop the objects that depend on it"
	hintWrongObject = "choose another postgres.schema, or rename the table or SQL view that has the name"
)

// code returns the SQLSTATE of an error; "" when the server did not answer.
func code(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

// detail returns what the server adds to an error, such as the names of dependent objects.
func detail(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Detail
	}
	return ""
}

// isMissing reports whether a table or the schema does not exist.
func isMissing(err error) bool {
	return code(err) == codeUndefinedTable || code(err) == codeUndefinedSchema
}

// refusesData reports whether the server refused a value. Errors of the classes 22 and 54 concern one document and not
// the others.
func refusesData(err error) bool {
	state := code(err)
	return len(state) == 5 && (state[:2] == classData || state[:2] == classLimit)
}

// lastingClasses are the classes of errors that a statement gets again however often it is repeated: an unsupported
// feature, a wrong value, a violated constraint, an error of a user's trigger, a wrong name or type, and a limit.
var lastingClasses = []string{"09", "0A", "21", classData, "23", "27", "2B", "2F", "38", "39", "42", "44", classLimit, "P0"}

// isLasting reports whether an error concerns the statement and not the server, and does not end by waiting.
func isLasting(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	switch {
	case !ok || len(e.Code) != 5:
		return false
	case isMissing(err): // the next attempt creates the table, or finds that the generation is lost
		return false
	case e.Code == codeNoUniqueIndex: // pg_restore creates the keys last
		return false
	case e.Code == codeUniqueViolation && e.SchemaName == "pg_catalog": // two transactions have created the same object
		return false
	}
	return slices.Contains(lastingClasses, e.Code[:2])
}

// classify adds a class to an error. An error that can end by itself is transient. Any other is fatal, so that it stops
// one projector and does not open the circuit that all views of the database share.
func classify(err error) error {
	if err == nil || errors.Is(err, sink.ErrLost) {
		return err
	}
	state := code(err)
	switch {
	case state == codeDenied:
		return sink.Fatalf(hintRights, "%w", err)
	case state == codeInUse:
		return sink.Fatalf(hintInUse, "%w: %s", err, detail(err))
	case state == codeWrongObject:
		return sink.Fatalf(hintWrongObject, "%w", err)
	case state == codeNoDatabase:
		return sink.Fatalf(hintDatabase, "%w", err)
	case len(state) == 5 && state[:2] == classCredentials:
		return sink.Fatalf(hintCredentials, "%w", err)
	case state == codeCorruptData || state == codeCorruptIndex:
		return sink.Fatalf(hintRebuild, "%w", err)
	case isLasting(err):
		return sink.Fatalf(hintStatement, "%w", err)
	case state == "" && isUnanswered(err):
		return sink.Unanswered(err)
	}
	return err
}

// classifyWrite is classify for a write to an open generation. Its role had the rights, so their loss is transient: tools
// revoke all rights before they grant them again.
func classifyWrite(err error) error {
	if code(err) == codeDenied {
		return fmt.Errorf("%w; lanternist check prints the statement that returns the right", err)
	}
	return classify(err)
}

// isUnanswered reports whether the server could not be reached or did not answer in time.
func isUnanswered(err error) bool {
	var network net.Error
	return errors.As(err, &network) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, context.DeadlineExceeded) || pgconn.Timeout(err) || pgconn.SafeToRetry(err)
}
