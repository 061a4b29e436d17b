package migrations

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// State is the state of a migration in a database.
type State struct {
	Number    int        `json:"number"`
	Name      string     `json:"name"`
	AppliedAt *time.Time `json:"applied_at,omitempty"` // nil: not applied
	AppliedBy string     `json:"applied_by,omitempty"`
	// Unknown reports that a newer program has applied it.
	Unknown bool `json:"unknown,omitempty"`
}

// RightError means that the connection's role may not do what a migration does.
type RightError struct {
	Migration Migration
	Role      string
	Database  string
	Err       error
}

func (e *RightError) Error() string {
	return fmt.Sprintf("apply migration %d (%s) as %s: %v; apply them as the owner of database %s, or have the owner run what this prints: lanternist migrations print",
		e.Migration.Number, e.Migration.Name, e.Role, e.Err, e.Database)
}

func (e *RightError) Unwrap() error { return e.Err }

// Apply applies the migrations that the database does not have yet, and returns them. After an error those that are
// returned stay applied. A missing right is a *RightError.
func Apply(ctx context.Context, conn *pgx.Conn) ([]Migration, error) {
	var applied []Migration
	for _, m := range All() {
		done, err := apply(ctx, conn, m)
		if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.Code == "42501" { // insufficient_privilege
			return applied, &RightError{Migration: m, Role: conn.Config().User, Database: conn.Config().Database, Err: err}
		}
		if err != nil {
			return applied, fmt.Errorf("apply migration %d (%s): %w", m.Number, m.Name, explainLockWait(err))
		}
		if done {
			applied = append(applied, m)
		}
	}
	return applied, nil
}

// apply applies one migration, unless it is there.
func apply(ctx context.Context, conn *pgx.Conn, m Migration) (done bool, err error) {
	err = pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, lock); err != nil {
			return err
		}
		there, err := recorded(ctx, tx)
		if err != nil {
			return err
		}
		if _, ok := there[m.Number]; ok {
			return nil
		}
		done = true
		_, err = tx.Exec(ctx, m.script(), pgx.QueryExecModeSimpleProtocol)
		return err
	})
	return done && err == nil, err
}

// Status returns the state of each migration in the database, in order.
func Status(ctx context.Context, conn *pgx.Conn) ([]State, error) {
	there, err := recorded(ctx, conn)
	if err != nil {
		return nil, fmt.Errorf("read the applied migrations: %w", err)
	}
	var states []State
	for _, m := range All() {
		s, ok := there[m.Number]
		if !ok {
			s = State{Number: m.Number, Name: m.Name}
		}
		states = append(states, s)
		delete(there, m.Number)
	}
	for _, number := range slices.Sorted(maps.Keys(there)) {
		s := there[number]
		s.Unknown = true
		states = append(states, s)
	}
	return states, nil
}

// querier is a connection or a transaction of it.
type querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
}

// recorded returns the migrations that the database has recorded, by number.
func recorded(ctx context.Context, db querier) (map[int]State, error) {
	there := map[int]State{}
	rows, err := db.Query(ctx, "SELECT to_regclass('lanternist.migrations') IS NOT NULL")
	if err != nil {
		return nil, err
	}
	if begun, err := pgx.CollectExactlyOneRow(rows, pgx.RowTo[bool]); err != nil || !begun {
		return there, err
	}
	if rows, err = db.Query(ctx, "SELECT number, name, applied_at, applied_by FROM lanternist.migrations ORDER BY number"); err != nil {
		return nil, err
	}
	var s State
	_, err = pgx.ForEachRow(rows, []any{&s.Number, &s.Name, &s.AppliedAt, &s.AppliedBy}, func() error {
		there[s.Number] = s
		return nil
	})
	return there, err
}
