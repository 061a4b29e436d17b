package capture

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestAway(t *testing.T) {
	for err, away := range map[error]bool{
		errOutage: true, io.EOF: true, pgconn.ErrConnClosed: true, context.DeadlineExceeded: true, &pgconn.PgError{Code: "57P01"}: true,
		&pgconn.PgError{Code: "42501"}: false, errors.New("no such column"): false,
	} {
		got := Away(errors.Join(fmt.Errorf("source: %w", err), err))
		if (got != nil) != away || away && strings.Contains(got.Error(), "\n") {
			t.Errorf("%v: %v", err, got)
		}
	}
}
