package pgstate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/store/cluster"
)

// restarts notices that a new connection has reached another server process, or other tables, than the earlier ones.
// The state may then lack commits. So the connection first ends every term that this process has seen. No writer can
// then add what it remembers to an older state, and no term is used twice.
type restarts struct {
	watching atomic.Bool // set when a state with Config.Outlast is open
	happened atomic.Bool
	refusing atomic.Pointer[time.Time] // see State.RefusesCopy

	mu     sync.Mutex
	server string
	tables string                  // the result of identifyTables
	seen   map[string]cluster.Duty // with the highest term of each duty
}

const identifyServer = `SELECT extract(epoch FROM pg_postmaster_start_time())::text, (` + identifyTables + `)`

const endTerm = `INSERT INTO @.duties AS d VALUES ($1, $2::bigint + 1, '', '', $3)
	ON CONFLICT (name) DO UPDATE SET term = excluded.term, node = '', instance = '', next = excluded.next WHERE d.term <= $2`

// Restarted reports whether terms were ended because the server was restarted or replaced. See Config.Outlast.
func (s *State) Restarted() bool { return s.restarts.happened.Load() }

// observe records the terms of a roster.
func (r *restarts) observe(duties []cluster.Duty) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, d := range duties {
		if d.Term > r.seen[d.Name].Term {
			r.seen[d.Name] = d
		}
	}
}

// checkServer ends the terms that were seen on another server than that of a new connection.
func (s *State) checkServer(ctx context.Context, c *connection) error {
	var server, tables string
	if err := c.QueryRow(ctx, s.sql.in(identifyServer)).Scan(&server, &tables); err != nil {
		return fmt.Errorf("journal.url does not lead to the state: %w", err)
	}
	r := &s.restarts
	r.mu.Lock()
	was, known, seen := r.server, r.tables, slices.Collect(maps.Values(r.seen))
	r.mu.Unlock()
	if known != "" && known != tables {
		if err := s.checkCopy(ctx, c, tables); err != nil {
			return err
		}
	}
	if r.refusing.Store(nil); was == server && known == tables {
		return nil
	}
	for _, d := range seen {
		next := ""
		if d.Name == cluster.Source {
			next = d.Node // its mirror shows whether the journal has lost batches
		}
		r.happened.Store(true)
		if _, err := c.Exec(ctx, s.sql.in(endTerm), d.Name, d.Term, next); err != nil {
			return fmt.Errorf("end term %d of duty %s: %w", d.Term, d.Name, err)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if (r.server != server || r.tables != tables) && was != "" {
		s.log.Warn("state database was restarted or replaced; all duties are taken again")
	}
	r.server, r.tables = server, tables
	return nil
}

// connectWatching is connect with Config.Outlast.
func (s *State) connectWatching(ctx context.Context) (*connection, error) {
	c, err := s.connect(ctx)
	if !s.restarts.watching.Load() || errors.Is(err, errPooler) {
		return c, err
	}
	if err == nil {
		if err = s.checkServer(ctx, c); err == nil {
			return c, nil
		}
		c.close()
	}
	return nil, lostError{err}
}
