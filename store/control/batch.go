package control

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// Op is one change of a store: the value is put under the key, or, with Delete, the key is removed.
type Op struct {
	Key    string
	Value  []byte
	Delete bool
}

// Check returns an error if no store accepts the change: its key is empty, or its key or value is too large.
func (op Op) Check() error { return checkEntry(op.Key, op.Value) }

// Batcher is a Store that makes several changes at once. Callers use the function Apply.
type Batcher interface {
	// Apply makes all changes or none. Of several changes of a key, the last one counts.
	Apply(ctx context.Context, ops []Op) error
}

// Apply makes changes. They are durable when it returns without an error. A Batcher makes all of them or none. Any
// other store makes them in their order, and an error or a crash may leave the first ones.
func Apply(ctx context.Context, s Store, ops ...Op) error {
	if b, ok := s.(Batcher); ok {
		return b.Apply(ctx, ops)
	}
	for _, op := range ops {
		var err error
		if op.Delete {
			err = s.Delete(ctx, op.Key)
		} else {
			err = s.Put(ctx, op.Key, op.Value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// AllOrNone reports whether Apply makes all of its changes or none.
func AllOrNone(s Store) bool {
	_, ok := s.(Batcher)
	return ok
}

// Apply implements Batcher.
func (s *pebbleStore) Apply(ctx context.Context, ops []Op) (err error) {
	for _, op := range ops {
		if err := checkEntry(op.Key, op.Value); err != nil {
			return err
		}
	}
	db, done, err := s.open(ctx)
	if err != nil {
		return fmt.Errorf("change control: %w", err)
	}
	defer done()
	batch := db.NewBatch()
	defer func() { err = errors.Join(err, batch.Close()) }()
	for _, op := range ops {
		if op.Delete {
			err = batch.Delete([]byte(op.Key), nil)
		} else {
			err = batch.Set([]byte(op.Key), op.Value, nil)
		}
		if err != nil {
			return fmt.Errorf("change control %q: %w", op.Key, err)
		}
	}
	if err := batch.Commit(pebble.Sync); err != nil {
		return fmt.Errorf("change control: %w", err)
	}
	return nil
}

// Lister is a Store that can list keys without their values, and the keys after a given one. Callers use the
// functions ListAfter and ListKeys.
type Lister interface {
	ListAfter(ctx context.Context, prefix, after string, visit func(key string, value []byte) error) error
	ListKeys(ctx context.Context, prefix string, visit func(key string) error) error
}

// ListAfter is Store.List without the keys up to and with after, which it does not read.
func ListAfter(ctx context.Context, s Store, prefix, after string, visit func(key string, value []byte) error) error {
	if l, ok := s.(Lister); ok {
		return l.ListAfter(ctx, prefix, after, visit)
	}
	return s.List(ctx, prefix, func(key string, value []byte) error {
		if key <= after {
			return nil
		}
		return visit(key, value)
	})
}

// ListKeys is Store.List without the values.
func ListKeys(ctx context.Context, s Store, prefix string, visit func(key string) error) error {
	if l, ok := s.(Lister); ok {
		return l.ListKeys(ctx, prefix, visit)
	}
	return s.List(ctx, prefix, func(key string, _ []byte) error { return visit(key) })
}

// deletesPerWrite is how many keys DeleteAll removes with one durable write.
const deletesPerWrite = 1000

// DeleteAll removes every value whose key begins with prefix. If it is interrupted, it may have removed some.
func DeleteAll(ctx context.Context, s Store, prefix string) error {
	var keys []string
	err := ListKeys(ctx, s, prefix, func(key string) error {
		keys = append(keys, key)
		return nil
	})
	if err != nil {
		return err
	}
	for some := range slices.Chunk(keys, deletesPerWrite) {
		ops := make([]Op, len(some))
		for i, key := range some {
			ops[i] = Op{Key: key, Delete: true}
		}
		if err := Apply(ctx, s, ops...); err != nil {
			return err
		}
	}
	return nil
}

// ListAfter implements Lister.
func (s *jetStreamStore) ListAfter(ctx context.Context, prefix, after string, visit func(key string, value []byte) error) error {
	keys, err := s.keys(ctx, prefix)
	if err != nil {
		return fmt.Errorf("list control %q: %w", prefix, closedError(err))
	}
	from, found := slices.BinarySearch(keys, after)
	if found {
		from++
	}
	for _, key := range keys[from:] {
		value, ok, err := s.Get(ctx, key)
		if err != nil {
			return fmt.Errorf("list control %q: %w", prefix, err)
		}
		if !ok {
			continue // deleted meanwhile
		}
		if err := visit(key, value); err != nil {
			return err
		}
	}
	return nil
}

// ListKeys implements Lister.
func (s *jetStreamStore) ListKeys(ctx context.Context, prefix string, visit func(key string) error) error {
	keys, err := s.keys(ctx, prefix)
	if err != nil {
		return fmt.Errorf("list control %q: %w", prefix, closedError(err))
	}
	for _, key := range keys {
		if err := visit(key); err != nil {
			return err
		}
	}
	return nil
}
