package migrations

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Contents are what applications have stored in the schema.
type Contents struct {
	Outbox  int64 `json:"outbox"`  // rows that were not deleted
	Streams int64 `json:"streams"` // of the event store
	Events  int64 `json:"events"`  // in them
	// Instances is the number of instances of processes that have not ended.
	Instances int64 `json:"instances,omitempty"`
}

// Stored counts what applications have stored in the schema; nil when there is no schema.
func Stored(ctx context.Context, conn *pgx.Conn) (*Contents, error) {
	var present bool
	if err := conn.QueryRow(ctx, "SELECT to_regnamespace('lanternist') IS NOT NULL").Scan(&present); err != nil || !present {
		return nil, err
	}
	contents := &Contents{}
	for table, count := range map[string]*int64{"outbox": &contents.Outbox, "streams": &contents.Streams, "events": &contents.Events, "instances": &contents.Instances} {
		if err := conn.QueryRow(ctx, "SELECT to_regclass('lanternist."+table+"') IS NOT NULL").Scan(&present); err != nil {
			return nil, err
		}
		if !present {
			continue
		}
		if err := conn.QueryRow(ctx, "SELECT count(*) FROM lanternist."+table).Scan(count); err != nil {
			return nil, fmt.Errorf("count the rows of lanternist.%s: %w", table, err)
		}
	}
	return contents, nil
}

// creation finds what the migrations create.
var creation = regexp.MustCompile(`(?m)^\s*CREATE (?:OR REPLACE )?(FUNCTION|TABLE|VIEW|TYPE|SEQUENCE) (?:IF NOT EXISTS )?(lanternist\.\w+)`)

// dropStatements returns the statements that drop what the migrations create, the last first. The triggers that
// lanternist.set_event_types creates are dropped before their function.
func dropStatements() []string {
	var all []string
	for _, m := range All() {
		for _, found := range creation.FindAllStringSubmatch(prologue+m.SQL, -1) {
			if sql := "DROP " + found[1] + " IF EXISTS " + found[2] + " RESTRICT"; !slices.Contains(all, sql) {
				all = append(all, sql)
			}
		}
	}
	all = append(all, "DROP TRIGGER IF EXISTS event_types ON lanternist.events", "DROP TRIGGER IF EXISTS event_types ON lanternist.outbox")
	slices.Reverse(all)
	return append(all, "DROP SCHEMA IF EXISTS lanternist RESTRICT")
}

// Remove drops the schema with everything that migrations created, and the data in it. If the schema has something
// else, or objects outside of it use what is in it, nothing is dropped, and the error names these objects. It is no
// error when there is no schema.
func Remove(ctx context.Context, conn *pgx.Conn) error {
	err := pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, limitLockWait); err != nil {
			return err
		}
		for _, sql := range dropStatements() {
			if _, err := tx.Exec(ctx, sql); err != nil {
				return err
			}
		}
		return nil
	})
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.Code == "2BP01" { // dependent_objects_still_exist
		return fmt.Errorf("drop schema lanternist: other objects are in it or depend on it: %s; remove them first", strings.ReplaceAll(pgErr.Detail, "\n", "; "))
	}
	if err != nil {
		return fmt.Errorf("drop schema lanternist: %w", explainLockWait(err))
	}
	return nil
}
