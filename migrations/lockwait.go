package migrations

import (
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

// lockWait limits the wait for a lock, because the application's statements queue behind it. The limit is above the
// default of deadlock_timeout: only then does Postgres cancel an autovacuum of the table.
const (
	lockWait      = "2s"
	limitLockWait = "SET LOCAL lock_timeout = '" + lockWait + "';\n"
)

// explainLockWait adds the fix to an error that lockWait has caused.
func explainLockWait(err error) error {
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.Code == "55P03" { // lock_not_available
		return fmt.Errorf("%w; an open transaction uses a table of the schema lanternist: try again when it has ended", err)
	}
	return err
}
