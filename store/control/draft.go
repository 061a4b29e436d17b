package control

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
)

// errFrozen is the error of a change of a frozen Draft.
var errFrozen = errors.New("control store is open for reading only")

// Draft is a Store that keeps its changes in memory, on top of another store that it only reads. With it a reader can
// convert an old format without changing what is stored.
type Draft struct {
	base Store

	mu      sync.Mutex
	changes map[string]Op
	frozen  bool
}

// NewDraft returns a draft without changes. The caller must still close base.
func NewDraft(base Store) *Draft { return &Draft{base: base, changes: map[string]Op{}} }

// Freeze makes the draft refuse all further changes, which would be lost.
func (d *Draft) Freeze() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.frozen = true
}

// Get implements Store.
func (d *Draft) Get(ctx context.Context, key string) ([]byte, bool, error) {
	d.mu.Lock()
	op, changed := d.changes[key]
	d.mu.Unlock()
	if changed {
		return bytes.Clone(op.Value), !op.Delete, nil
	}
	return d.base.Get(ctx, key)
}

// Put implements Store, except that the value is not durable.
func (d *Draft) Put(_ context.Context, key string, value []byte) error {
	return d.change(Op{Key: key, Value: bytes.Clone(value)})
}

// Delete implements Store.
func (d *Draft) Delete(_ context.Context, key string) error {
	return d.change(Op{Key: key, Delete: true})
}

func (d *Draft) change(op Op) error {
	if err := checkEntry(op.Key, op.Value); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.frozen {
		return errFrozen
	}
	d.changes[op.Key] = op
	return nil
}

// List implements Store.
func (d *Draft) List(ctx context.Context, prefix string, visit func(key string, value []byte) error) error {
	return d.merge(prefix, "", visit, func(stored func(string, []byte) error) error { return d.base.List(ctx, prefix, stored) })
}

// ListAfter implements Lister.
func (d *Draft) ListAfter(ctx context.Context, prefix, after string, visit func(key string, value []byte) error) error {
	return d.merge(prefix, after, visit, func(stored func(string, []byte) error) error { return ListAfter(ctx, d.base, prefix, after, stored) })
}

// ListKeys implements Lister.
func (d *Draft) ListKeys(ctx context.Context, prefix string, visit func(key string) error) error {
	return d.merge(prefix, "", func(key string, _ []byte) error { return visit(key) }, func(stored func(string, []byte) error) error {
		return ListKeys(ctx, d.base, prefix, func(key string) error { return stored(key, nil) })
	})
}

// merge visits the entries that list finds in the base, with the changes that have the prefix and follow after.
func (d *Draft) merge(prefix, after string, visit func(string, []byte) error, list func(stored func(string, []byte) error) error) error {
	d.mu.Lock()
	ops := slices.DeleteFunc(slices.Collect(maps.Values(d.changes)), func(op Op) bool { return !strings.HasPrefix(op.Key, prefix) || op.Key <= after })
	d.mu.Unlock()
	slices.SortFunc(ops, func(a, b Op) int { return strings.Compare(a.Key, b.Key) })
	visitChange := func() error {
		op := ops[0]
		if ops = ops[1:]; op.Delete {
			return nil
		}
		return visit(op.Key, op.Value)
	}
	err := list(func(key string, value []byte) error {
		for len(ops) > 0 && ops[0].Key < key {
			if err := visitChange(); err != nil {
				return err
			}
		}
		if len(ops) > 0 && ops[0].Key == key {
			return visitChange()
		}
		return visit(key, value)
	})
	for err == nil && len(ops) > 0 {
		err = visitChange()
	}
	return err
}

// Close implements Store. It does not close the base.
func (d *Draft) Close() error { return nil }
