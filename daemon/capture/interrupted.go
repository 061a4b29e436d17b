package capture

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/internal/backoff"
)

// reopenPause precedes the next attempt after an interrupted start.
const reopenPause = 200 * time.Millisecond

// Interrupted returns the error of a start. That is ErrResumable if an outage has begun since AllowOutage. s may be nil.
func Interrupted(ctx context.Context, s *Source, err error) error {
	if s == nil || s.facts == nil || ctx.Err() != nil || !isConnectionError(err) && !hasNewOutage(ctx, s) {
		return err
	}
	return Resume(ctx, err)
}

// Resume pauses, and returns ErrResumable with the text of an error that needs no person.
func Resume(ctx context.Context, err error) error {
	return errors.Join(fmt.Errorf("%w after: %s", ErrResumable, err.Error()), backoff.Sleep(ctx, reopenPause))
}

// MetMigration reports whether a migration during a start can have caused its error. It pauses before it reports true.
// s may be nil.
func MetMigration(ctx context.Context, s *Source, err error) bool {
	if s == nil || s.tablesDigest == "" {
		return false
	}
	if !cdc.MetMigration(err) {
		// If the source does not answer, the error of the start stands.
		if now, failed := digestTables(ctx, s); failed != nil || now == s.tablesDigest {
			return false
		}
	}
	return backoff.Sleep(ctx, reopenPause) == nil
}

// digestTables returns a text that changes with each migration of a table, a column or a schema. A start causes none.
func digestTables(ctx context.Context, s *Source) (digest string, err error) {
	conn, err := cdc.Connect(ctx, SourceConfig(s.cfg))
	if err != nil {
		return "", err
	}
	defer CloseQuietly(conn)
	err = conn.QueryRow(ctx, `
		SELECT coalesce(sum(hashtext(concat_ws(' ', n.xmin, c.oid, c.xmin, a.xmin))), 0)::text
		  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0
		 WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't'`).Scan(&digest)
	return digest, wrapError("read the catalog", err)
}

func isConnectionError(err error) bool {
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		return strings.HasPrefix(refusal.Code, "57P") // the server stops or starts
	}
	return errors.As(err, new(*net.OpError)) || errors.As(err, new(*pgconn.ConnectError)) || isAny(err, io.ErrUnexpectedEOF, pgconn.ErrConnClosed, cdc.ErrSourceChanged)
}

// hasNewOutage reports whether the next start would be detached.
func hasNewOutage(ctx context.Context, s *Source) bool {
	ctx, cancel := context.WithTimeout(ctx, detachAfter)
	defer cancel()
	facts := *s.facts
	if lookAtSource(ctx, s.cfg, s.stores.Control, &facts) != nil {
		return true
	}
	was, now := identity.Compare(s.facts), identity.Compare(&facts)
	return !slices.ContainsFunc(ofOtherReaders, now.Has) && slices.ContainsFunc(now, func(f identity.Finding) bool { return !f.Heals && !was.Has(f.Code) })
}
