package inspect

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// This file calls the SQL functions of semantic locks. A semantic lock is a row that records who works on a subject,
// why and until when. It stops only code that checks it. Only the database's clock decides when it expires.

// ErrFree means that a subject has no lock, or an expired one.
var ErrFree = errors.New("not locked")

// Lock is a lock on a subject.
type Lock struct {
	Subject   string    `json:"subject"`
	Owner     string    `json:"owner"`
	Reason    string    `json:"reason,omitempty"`
	Fence     int64     `json:"fence" doc:"Increases whenever the lock is taken, but not when it is extended."`
	TakenAt   time.Time `json:"taken_at"`
	ExpiresAt time.Time `json:"expires_at"`
}

// HeldError means that another owner has the lock.
type HeldError struct{ Lock }

func (e *HeldError) Error() string {
	return fmt.Sprintf("%s is locked by %s until %s", e.Subject, e.Owner, e.ExpiresAt.UTC().Format(time.RFC3339))
}

// Locks takes, reads and releases locks. It is safe for concurrent use.
type Locks struct{ pool *pgxpool.Pool }

// NewLocks returns a client for a database that has the migrations.
func NewLocks(pool *pgxpool.Pool) *Locks { return &Locks{pool} }

const selectLocks = "SELECT subject, owner, coalesce(reason, ''), fence, taken_at, expires_at FROM lanternist.locks WHERE "

// Take takes a lock, or extends it if the owner has it already. The error is a HeldError if another owner has it.
func (c *Locks) Take(ctx context.Context, subject, owner string, lease time.Duration, reason string) (l Lock, err error) {
	// A batch is one transaction. The function locks the row even if it refuses, so the second query sees the same owner.
	var batch pgx.Batch
	batch.Queue("SELECT lanternist.lock($1, $2, $3, nullif($4, ''))", subject, owner, lease, reason)
	batch.Queue(selectLocks+"subject = $1", subject).Query(func(rows pgx.Rows) (err error) {
		l, err = pgx.CollectExactlyOneRow(rows, pgx.RowToStructByPos[Lock])
		return err
	})
	if err := c.pool.SendBatch(ctx, &batch).Close(); err != nil {
		return Lock{}, fmt.Errorf("lock %s: %w", subject, err)
	}
	if l.Owner != owner {
		return Lock{}, &HeldError{l}
	}
	return l, nil
}

// Release releases a lock. It succeeds if the subject is free, and returns a HeldError if another owner has the lock.
func (c *Locks) Release(ctx context.Context, subject, owner string) error {
	var released bool
	if err := c.pool.QueryRow(ctx, "SELECT lanternist.unlock($1, $2)", subject, owner).Scan(&released); err != nil {
		return fmt.Errorf("unlock %s: %w", subject, err)
	}
	if released {
		return nil
	}
	l, err := c.Get(ctx, subject)
	switch {
	case errors.Is(err, ErrFree):
		return nil
	case err == nil && l.Owner != owner:
		return &HeldError{l}
	}
	return err
}

// Get returns the lock of a subject, or ErrFree.
func (c *Locks) Get(ctx context.Context, subject string) (Lock, error) {
	found, err := c.read(ctx, "subject = $1", subject)
	if err != nil {
		return Lock{}, err
	}
	if len(found) == 0 {
		return Lock{}, fmt.Errorf("%s is %w", subject, ErrFree)
	}
	return found[0], nil
}

// List returns the locks whose subjects sort after a text. The owner "" selects all owners.
func (c *Locks) List(ctx context.Context, owner, after string, limit int) ([]Lock, error) {
	return c.read(ctx, "$1 IN ('', owner) AND subject > $2 ORDER BY subject LIMIT $3", owner, after, limit)
}

func (c *Locks) read(ctx context.Context, condition string, args ...any) ([]Lock, error) {
	rows, err := c.pool.Query(ctx, selectLocks+"expires_at > statement_timestamp() AND "+condition, args...)
	if err != nil {
		return nil, fmt.Errorf("read locks: %w", err)
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Lock])
}
