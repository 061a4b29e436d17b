package pgstate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

const (
	// A page of a listing ends after pageKeys keys, or with the value that reaches pageBytes.
	pageKeys  = 1000
	pageBytes = 1 << 20
	// changesMax limits the keys and values of one Apply, in bytes. Postgres accepts no message of 1 GiB.
	changesMax = 512 << 20
)

// controlStore implements control.Store, control.Batcher and control.Lister.
type controlStore struct {
	store
	cluster.ControlWriter
	turn chan struct{} // held by one change at a time, so that an append never waits for more than one
}

func (s *State) newControl(fence cluster.Fence) *controlStore {
	c := &controlStore{store: s.newStore(fence), turn: make(chan struct{}, 1)}
	c.ControlWriter = c.change
	return c
}

// Control implements cluster.Backend.
func (s *State) Control(_ context.Context, fence cluster.Fence) (control.Store, error) {
	return s.newControl(fence), nil
}

// Get implements control.Store.
func (s *controlStore) Get(ctx context.Context, key string) (value []byte, found bool, err error) {
	if err := (control.Op{Key: key}).Check(); err != nil {
		return nil, false, err
	}
	err = s.repeat(ctx, s.reads, timeoutFor(control.MaxValue), func(ctx context.Context, conn *connection) error {
		return conn.QueryRow(ctx, s.sql.get, []byte(key)).Scan(&value)
	})
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, fmt.Errorf("get control %q: %w", key, err)
	}
	return value, true, nil
}

// change makes changes in one statement. Repeating it is safe, because each change sets or removes a key.
func (s *controlStore) change(ctx context.Context, ops []control.Op) error {
	c, err := newChanges(ops)
	if err != nil {
		return err
	}
	d, err := s.Writer()
	if err != nil {
		return err
	}
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return s.repeat(ctx, s.writer(d.Name), timeoutFor(c.bytes), func(ctx context.Context, conn *connection) error {
		done, err := conn.Exec(ctx, s.sql.apply, d.Name, d.Term, c.keys, c.values, c.deleted)
		if err == nil && done.RowsAffected() == 0 {
			return errFenced(d)
		}
		return err
	})
}

// changes has the arguments of changeControl.
type changes struct {
	keys, values, deleted [][]byte
	bytes                 int
}

// newChanges keeps the last change of each key. It sorts the keys, so that two writers lock rows in the same order.
func newChanges(ops []control.Op) (c changes, err error) {
	last := make(map[string]control.Op, len(ops))
	for _, op := range ops {
		if err := op.Check(); err != nil {
			return c, err
		}
		last[op.Key] = op
	}
	for _, key := range slices.Sorted(maps.Keys(last)) {
		op := last[key]
		c.bytes += len(key) + len(op.Value)
		if op.Delete {
			c.deleted = append(c.deleted, []byte(key))
			continue
		}
		if op.Value == nil {
			op.Value = []byte{} // nil would be NULL
		}
		c.keys, c.values = append(c.keys, []byte(key)), append(c.values, op.Value)
	}
	if c.bytes > changesMax {
		return c, fmt.Errorf("%w: %d bytes in one batch, at most %d", control.ErrTooLarge, c.bytes, changesMax)
	}
	return c, nil
}

// List implements control.Store.
func (s *controlStore) List(ctx context.Context, prefix string, visit func(key string, value []byte) error) error {
	return s.ListAfter(ctx, prefix, "", visit)
}

// ListAfter implements control.Lister.
func (s *controlStore) ListAfter(ctx context.Context, prefix, after string, visit func(key string, value []byte) error) error {
	return s.list(ctx, s.sql.listValues, prefix, after, visit)
}

// ListKeys implements control.Lister.
func (s *controlStore) ListKeys(ctx context.Context, prefix string, visit func(key string) error) error {
	return s.list(ctx, s.sql.listNames, prefix, "", func(key string, _ []byte) error { return visit(key) })
}

// listed is a row of a page. Found is the number of rows before the page was cut to pageBytes.
type listed struct {
	Key, Value []byte
	Found      int
}

// list reads page by page. It holds no connection while visit runs, because visit may use the store.
func (s *controlStore) list(ctx context.Context, sql, prefix, after string, visit func(key string, value []byte) error) error {
	from, to := []byte(max(prefix, after+"\x00")), prefixEnd(prefix)
	for {
		var page []listed
		err := s.repeat(ctx, s.reads, timeoutFor(pageBytes+control.MaxValue), func(ctx context.Context, conn *connection) (err error) {
			rows, _ := conn.Query(ctx, sql, from, to, pageKeys) // CollectRows returns the error
			page, err = pgx.CollectRows(rows, pgx.RowToStructByPos[listed])
			return err
		})
		if err != nil {
			return fmt.Errorf("list control %q: %w", prefix, err)
		}
		for _, entry := range page {
			if s.Life.Err() != nil {
				return fmt.Errorf("list control %q: %w", prefix, errClosed)
			}
			if err := visit(string(entry.Key), entry.Value); err != nil {
				return err
			}
		}
		if len(page) == 0 || len(page) == page[0].Found && len(page) < pageKeys {
			return nil
		}
		from = append(page[len(page)-1].Key, 0)
	}
}

// prefixEnd returns a key that follows all keys with a prefix, and precedes all later keys.
func prefixEnd(prefix string) []byte {
	for end := []byte(prefix); len(end) > 0; end = end[:len(end)-1] {
		if last := &end[len(end)-1]; *last < 0xff {
			*last++
			return end
		}
	}
	return bytes.Repeat([]byte{0xff}, control.MaxKey+1)
}
