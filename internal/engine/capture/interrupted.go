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
	"github.com/lanternist/lanternist/identity"
	"github.com/lanternist/lanternist/internal/base/delay"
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
	return errors.Join(fmt.Errorf("%w after: %s", ErrResumable, err.Error()), delay.For(ctx, reopenPause))
}

func isConnectionError(err error) bool {
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		return strings.HasPrefix(refusal.Code, "57P") // the server stops or starts
	}
	return errors.As(err, new(*net.OpError)) || errors.As(err, new(*pgconn.ConnectError)) || isAny(err, io.ErrUnexpectedEOF, cdc.ErrSourceChanged)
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
