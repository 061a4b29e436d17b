package pgstate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

const (
	// unblockEvery is how long a Swap waits for a lock before it looks for a stopped writer.
	unblockEvery = 100 * time.Millisecond
	// dutyTimeout limits a request for duties and heartbeats if its context does not.
	dutyTimeout = time.Minute
)

// Roster implements cluster.Duties.
func (s *State) Roster(ctx context.Context) (cluster.Roster, error) {
	r, err := s.rosterAfter(ctx, &pgx.Batch{})
	if err != nil {
		return cluster.Roster{}, fmt.Errorf("read duties and nodes: %w", err)
	}
	return r, nil
}

// Beat implements cluster.Duties.
func (s *State) Beat(ctx context.Context, n cluster.Node) (r cluster.Roster, err error) {
	heartbeat, err := json.Marshal(n)
	if err == nil {
		batch := &pgx.Batch{}
		batch.Queue(s.sql.beat, n.Name, heartbeat)
		r, err = s.rosterAfter(ctx, batch)
	}
	if err != nil {
		return cluster.Roster{}, fmt.Errorf("store heartbeat of node %s: %w", n.Name, err)
	}
	return r, nil
}

// rosterAfter runs statements and reads the roster, in one round trip.
func (s *State) rosterAfter(ctx context.Context, batch *pgx.Batch) (r cluster.Roster, err error) {
	batch.Queue(s.sql.roster).Query(func(rows pgx.Rows) error {
		var d cluster.Duty
		var heartbeat []byte
		_, err := pgx.ForEachRow(rows, []any{&d.Name, &d.Term, &d.Node, &d.Instance, &d.Next, &heartbeat}, func() error {
			if heartbeat == nil {
				r.Duties = append(r.Duties, d)
				return nil
			}
			var n cluster.Node
			if err := jsonrecord.Decode(heartbeat, jsonrecord.First, &n); err != nil {
				return fmt.Errorf("heartbeat of node %s: %w", d.Name, err)
			}
			r.Nodes = append(r.Nodes, n)
			return nil
		})
		return err
	})
	err = s.once(ctx, s.beats, dutyTimeout, func(ctx context.Context, conn *connection) error { return conn.SendBatch(ctx, batch).Close() })
	s.restarts.observe(r.Duties)
	return r, err
}

// Forget implements cluster.Duties.
func (s *State) Forget(ctx context.Context, node string) error {
	err := s.once(ctx, s.swaps, dutyTimeout, func(ctx context.Context, conn *connection) error {
		_, err := conn.Exec(ctx, s.sql.in(`DELETE FROM @.nodes WHERE name = $1`), node)
		return err
	})
	if err != nil {
		return fmt.Errorf("remove heartbeat of node %s: %w", node, err)
	}
	return nil
}

// Swap implements cluster.Duties.
func (s *State) Swap(ctx context.Context, seen, next cluster.Duty, with ...control.Op) error {
	if err := s.swap(ctx, seen, next, with); err != nil {
		return fmt.Errorf("replace term %d of duty %s: %w", seen.Term, seen.Name, err)
	}
	return nil
}

func (s *State) swap(ctx context.Context, seen, next cluster.Duty, with []control.Op) error {
	if next.Name != seen.Name || next.Term <= seen.Term || next.Term > math.MaxInt64 {
		return fmt.Errorf("term %d of duty %s cannot follow it", next.Term, next.Name)
	}
	c, err := newChanges(with)
	if err != nil {
		return err
	}
	sql := s.sql.swapNext
	if seen.Term == 0 {
		sql = s.sql.swapFirst
	}
	return s.once(ctx, s.swaps, dutyTimeout, func(ctx context.Context, conn *connection) error {
		stop := s.unblock(ctx, conn.session.pid)
		done, err := conn.Exec(ctx, sql, seen.Name, seen.Term, c.keys, c.values, c.deleted, next.Term, next.Node, next.Instance, next.Next)
		if failure := stop(); err != nil {
			return errors.Join(err, failure)
		}
		if done.RowsAffected() == 0 {
			return cluster.ErrChanged
		}
		return nil
	})
}

// terminateStopped ends the sessions of Lanternist that block session $1, directly or not, and wait for their client.
// A session that waits for the server, as in a commit, continues by itself.
const terminateStopped = `
WITH RECURSIVE blocker (pid) AS (
     SELECT unnest(pg_blocking_pids($1)) UNION SELECT unnest(pg_blocking_pids(pid)) FROM blocker)
SELECT application_name, pg_terminate_backend(pid) FROM pg_stat_activity
 WHERE pid IN (SELECT pid FROM blocker) AND wait_event_type = 'Client' AND application_name LIKE 'lanternist%'`

// unblock terminates stopped writers that block a session, until stop is called. stop returns the last error.
func (s *State) unblock(ctx context.Context, pid int32) (stop func() error) {
	stopped := make(chan struct{})
	var failure error
	var running sync.WaitGroup
	running.Go(func() {
		ticker := time.NewTicker(unblockEvery)
		defer ticker.Stop()
		for {
			select {
			case <-stopped:
				return
			case <-ticker.C:
				failure = s.terminateBlockers(ctx, pid)
			}
		}
	})
	return func() error {
		close(stopped)
		running.Wait()
		return failure
	}
}

func (s *State) terminateBlockers(ctx context.Context, pid int32) error {
	err := s.once(ctx, s.reads, requestTimeout, func(ctx context.Context, conn *connection) error {
		return pgconnect.AsLogin(ctx, conn.Conn, func() error {
			rows, _ := conn.Query(ctx, terminateStopped, pid) // ForEachRow returns the error
			var name string
			_, err := pgx.ForEachRow(rows, []any{&name, nil}, func() error {
				s.log.Warn("session of a stopped writer terminated", "application", name)
				return nil
			})
			return err
		})
	})
	if err != nil {
		return fmt.Errorf("terminate stopped writers: %w", err)
	}
	return nil
}
