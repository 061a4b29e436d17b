package pgstate

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// ErrCopy means that the URL of an open state has begun to lead to a restored dump of it. That may be a copy for tests,
// so it is used only after AcceptCopy.
var ErrCopy = errors.New("journal.url leads to another database, which has a copy of the state")

// identifyTables returns numbers that a standby, a base backup and pg_upgrade keep, and a dump does not.
const identifyTables = `SELECT concat_ws(' ', d.oid, f.tableoid) FROM pg_database d, @.format f WHERE datname = current_database()`

// keyAccepted is the key in the control store of the last result of identifyTables that AcceptCopy has stored.
const keyAccepted = `'state/accepted'::bytea`

const (
	isAccepted = `SELECT EXISTS (SELECT FROM @.control WHERE key = ` + keyAccepted + ` AND value = convert_to($1, 'UTF8'))`
	acceptCopy = `INSERT INTO @.control VALUES (` + keyAccepted + `, convert_to((` + identifyTables + `), 'UTF8'))
		ON CONFLICT (key) DO UPDATE SET value = excluded.value`
)

// checkCopy returns ErrCopy unless AcceptCopy was called for some tables.
func (s *State) checkCopy(ctx context.Context, c *connection, tables string) error {
	var accepted bool
	if err := c.QueryRow(ctx, s.sql.in(isAccepted), tables).Scan(&accepted); err != nil {
		return fmt.Errorf("read whether a copy of the state was accepted: %w", err)
	}
	if !accepted {
		s.restarts.refusing.CompareAndSwap(nil, new(time.Now()))
		return ErrCopy
	}
	return nil
}

// RefusesCopy returns since when new connections fail with ErrCopy, or nil.
func (s *State) RefusesCopy() *time.Time { return s.restarts.refusing.Load() }

// AcceptCopy lets running daemons continue with this state, even if it is a copy of the one that they have opened.
func (s *State) AcceptCopy(ctx context.Context) error {
	err := s.once(ctx, s.reads, requestTimeout, func(ctx context.Context, c *connection) error {
		_, err := c.Exec(ctx, s.sql.in(acceptCopy))
		return err
	})
	if err != nil {
		return fmt.Errorf("accept %s: %w", s.Place(), err)
	}
	return nil
}
