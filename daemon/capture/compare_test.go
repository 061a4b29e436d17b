package capture

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/testplan"
)

// create creates tables with rows. The column big is stored out of line, so that updates do not send it.
func (w *world) create(rows int, names ...string) {
	for _, name := range names {
		w.db.Exec(fmt.Sprintf(`CREATE TABLE %[1]s (id int PRIMARY KEY, n int, note text, big text);
			ALTER TABLE %[1]s ALTER big SET STORAGE EXTERNAL;
			INSERT INTO %[1]s SELECT i, i, 'note ' || i, CASE WHEN i %% 10 = 0 THEN repeat(md5(i::text), 80) END FROM generate_series(1, %d) i`, name, rows))
	}
}

// randomChange returns a statement that changes a table of create.
func randomChange(names ...string) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		name, id := names[r.IntN(len(names))], r.IntN(600)
		switch r.IntN(6) {
		case 0:
			return fmt.Sprintf("INSERT INTO %s (id, n, big) VALUES (%d, 0, repeat(md5('%[2]d'), 80)) ON CONFLICT DO NOTHING", name, id)
		case 1:
			return fmt.Sprintf("DELETE FROM %s WHERE id = %d", name, id)
		case 2:
			return fmt.Sprintf("UPDATE %s SET id = %d WHERE id = %d AND NOT EXISTS (SELECT FROM %[1]s WHERE id = %[2]d)", name, r.IntN(600), id)
		}
		return fmt.Sprintf("UPDATE %s SET n = n + 1 WHERE id BETWEEN %d AND %[2]d + 10", name, id)
	}
}

// traffic runs random statements until stop is called. Each one waits for the source to sleep a moment.
func (w *world) traffic(statement func(*rand.Rand) string) (stop func()) {
	w.trafficRuns++
	conn, r := w.db.Conn(w.t.Context()), rand.New(rand.NewPCG(testplan.Seed(w.t), w.trafficRuns))
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			for _, sql := range []string{statement(r), "SELECT pg_sleep(0.01)"} {
				if _, err := conn.PgConn().Exec(context.Background(), sql).ReadAll(); err != nil && !isDeadlock(err) {
					w.t.Errorf("%s: %v", sql, err)
					return
				}
			}
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	w.t.Cleanup(stop)
	return stop
}

func isDeadlock(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refusal.Code == "40P01"
}

// end returns the end of the source's log.
func (w *world) end() (lsn pglogrepl.LSN) {
	check(w.t, w.conn.QueryRow(w.t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&lsn))
	return lsn
}

// reached returns nil if the node's mirror has everything before a position. Otherwise it asks for that position.
func (n *node) reached(lsn pglogrepl.LSN) error {
	if progress, _ := n.open.Mirror.Progress(); progress.LSN >= lsn {
		return nil
	}
	if n.follower != nil {
		n.follower.RequestPosition(lsn)
	} else {
		n.capture.Reader.RequestPosition(lsn)
	}
	return fmt.Errorf("%s has not reached %s", n.backendName(), lsn)
}

func (n *node) ready() error {
	if ready, why := n.follower.Readiness(); !ready {
		return errors.New(why)
	}
	return nil
}

// loaded waits until the node has loaded a table, after another load, and returns the position of this one.
func (n *node) loaded(name string, after pglogrepl.LSN) (at pglogrepl.LSN) {
	n.t.Helper()
	n.await(func() error {
		if at = n.load(name); at <= after {
			return fmt.Errorf("%s has the load of %s at %s", n.backendName(), name, at)
		}
		return nil
	})
	return at
}

// equalsSource waits until the node has reached the source's end, and has the source's rows of tables.
func (n *node) equalsSource(names ...string) {
	n.t.Helper()
	ctx, end := n.t.Context(), n.end()
	n.await(func() error { return n.reached(end) })
	for _, name := range names {
		n.await(func() error {
			s := n.definition(name)
			if s == nil {
				return fmt.Errorf("%s is not registered", name)
			}
			got, err := rowsOf(ctx, n.open.Mirror, s)
			if err != nil {
				return err
			}
			want, err := n.sourceRows(s)
			return errors.Join(err, difference(name, got, want))
		})
	}
}

func (n *node) sourceRows(s *row.Schema) (map[string]string, error) {
	session, err := cdc.OpenSession(n.t.Context(), SourceConfig(n.cfg))
	if err != nil {
		return nil, err
	}
	defer session.Close()
	rows := map[string]string{}
	return rows, session.Copy(n.t.Context(), s, cdc.Range{}, func(copied []row.Row) error {
		for _, r := range copied {
			key, _ := s.AppendKey(nil, r)
			rows[string(key)] = string(r)
		}
		return nil
	})
}

// equals waits until a follower is ready, and has the leader's load and rows of exactly these tables.
func (n *node) equals(leader *node, names ...string) {
	n.t.Helper()
	ctx, end := n.t.Context(), n.end()
	leader.await(func() error { return leader.reached(end) })
	n.await(func() error {
		if err := errors.Join(n.reached(end), n.ready()); err != nil {
			return err
		}
		var have []string
		for _, s := range n.follower.Tables() {
			have = append(have, s.Name)
		}
		if slices.Sort(have); !slices.Equal(have, slices.Sorted(slices.Values(names))) {
			return fmt.Errorf("the follower has the tables %v, want %v", have, names)
		}
		for _, name := range names {
			if got, want := n.load(name), leader.load(name); got != want || got == 0 {
				return fmt.Errorf("the follower has the load of %s at %s, the leader at %s", name, got, want)
			}
		}
		return nil
	})
	n.mu.RLock()
	defer n.mu.RUnlock()
	for _, name := range names { // without waiting: a ready follower has the rows
		got, err := rowsOf(ctx, n.open.Mirror, leader.definition(name))
		check(n.t, err)
		want, err := rowsOf(ctx, leader.open.Mirror, leader.definition(name))
		check(n.t, err, difference(name, got, want))
	}
}

func difference(table string, got, want map[string]string) error {
	for key, w := range want {
		if got[key] != w {
			return fmt.Errorf("%s: row %q is %.200q, want %.200q", table, key, got[key], w)
		}
	}
	if len(got) != len(want) {
		return fmt.Errorf("%s has %d rows, want %d", table, len(got), len(want))
	}
	return nil
}
