package identity

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/store/control"
)

// A Guard checks whether a session belongs to the database that the deployment has recorded as its source. Parts that
// write to the source use it, so that a URL that leads elsewhere changes nothing there.

// ErrOtherSource means that a session belongs to another database than the recorded source.
var ErrOtherSource = errors.New("the URL leads to another database than the recorded source; correct it, or run: " + AcceptCommand)

// Guard compares sessions with the record of a control store. It is safe for concurrent use.
type Guard struct {
	store  control.Store
	record atomic.Pointer[Record] // as it was read last
}

// NewGuard returns a guard. It does no I/O.
func NewGuard(store control.Store) *Guard { return &Guard{store: store} }

// Check returns an error that wraps ErrOtherSource if the session belongs to another database. Before that, it reads the record
// again, because a gap may have been accepted. Without a record, every database passes. conn may be in a transaction.
func (g *Guard) Check(ctx context.Context, conn *pgx.Conn) error {
	found, err := identify(ctx, conn)
	if err != nil {
		return fmt.Errorf("identify the database: %w", err)
	}
	known := g.record.Load()
	if known != nil && found.is(known.Source) {
		return nil
	}
	record, _, err := Read(ctx, g.store)
	switch {
	case err == nil && record != nil && record.Source.SystemID != "":
		if g.record.Store(record); found.is(record.Source) {
			return nil
		}
	case known == nil:
		return err
	}
	return errors.Join(ErrOtherSource, err)
}

// Deployments returns the names of the deployment as of the last Check.
func (g *Guard) Deployments() []string {
	if r := g.record.Load(); r != nil {
		return r.Deployments
	}
	return nil
}

// database identifies the database of a session.
type database struct {
	system string // "" if the server does not show it
	oid    uint32
}

func (d database) is(s Source) bool {
	return (s.DatabaseOID == 0 || d.oid == s.DatabaseOID) && (d.system == "" || d.system == s.SystemID)
}

// passingClasses are the classes of errors that do not mean that a function is unavailable to the role.
var passingClasses = []string{"08", "53", "57"}

func identify(ctx context.Context, conn *pgx.Conn) (d database, err error) {
	const mode = pgx.QueryExecModeExec // it prepares nothing in the session of a pooler
	err = conn.QueryRow(ctx, `SELECT oid FROM pg_catalog.pg_database WHERE datname = pg_catalog.current_database()`, mode).Scan(&d.oid)
	if err != nil {
		return d, err
	}
	if conn.PgConn().TxStatus() != 'I' {
		if _, err := conn.Exec(ctx, `SAVEPOINT identify`); err != nil {
			return d, err
		}
		defer func() {
			_, undone := conn.Exec(ctx, `ROLLBACK TO identify; RELEASE identify`)
			err = errors.Join(err, undone)
		}()
	}
	var system int64
	err = conn.QueryRow(ctx, `SELECT system_identifier FROM pg_catalog.pg_control_system()`, mode).Scan(&system)
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && !slices.Contains(passingClasses, refusal.Code[:min(2, len(refusal.Code))]) {
		return d, nil
	}
	d.system = strconv.FormatUint(uint64(system), 10)
	return d, err
}
