package natsstate

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

// listTimeoutMax limits an attempt to list keys. The limit doubles from requestTimeout, because a bucket may be large.
const listTimeoutMax = time.Minute

// store has what the control store and the log share.
type store struct {
	state *State
	cluster.Opened
}

func (s *State) newStore(fence cluster.Fence) store {
	return store{state: s, Opened: cluster.Open(s.life, fence, errClosed)}
}

func (s store) repeat(ctx context.Context, do request) error { return s.state.repeat(ctx, s.Life, do) }

// controlStore implements control.Store, control.Batcher and control.Lister.
type controlStore struct {
	store
	cluster.ControlWriter
}

// Control implements cluster.Backend. The servers limit an atomic batch to 1,000 changes. A larger Apply, or one of over
// 64 MiB, is stored as several batches in order.
func (s *State) Control(_ context.Context, fence cluster.Fence) (control.Store, error) {
	c := controlStore{store: s.newStore(fence)}
	c.ControlWriter = c.change
	return c, nil
}

// Get implements control.Store.
func (s controlStore) Get(ctx context.Context, key string) (value []byte, found bool, err error) {
	if err := (control.Op{Key: key}).Check(); err != nil {
		return nil, false, err
	}
	err = s.repeat(ctx, func(ctx context.Context) (err error) {
		value, found, err = s.state.get(ctx, key)
		return err
	})
	if err != nil {
		return nil, false, fmt.Errorf("get control %q: %w", key, err)
	}
	return value, found, nil
}

func (s controlStore) change(ctx context.Context, ops []control.Op) error {
	if err := s.state.check(ops); err != nil {
		return err
	}
	d, err := s.Writer()
	for err == nil && len(ops) > 0 {
		// All attempts have one ID, so one that arrives late cannot overwrite a later write.
		batch, id := ops[:fitting(ops, batchMax)], rand.Text()
		err = s.repeat(ctx, func(ctx context.Context) error { return s.state.write(ctx, d, id, batch) })
		ops = ops[len(batch):]
	}
	return err
}

// write makes changes if a duty still has its term. The writes of one duty take turns, because the server refuses
// concurrent ones.
func (s *State) write(ctx context.Context, d cluster.Duty, id string, ops []control.Op) error {
	value, _ := s.writers.LoadOrStore(d.Name, make(chan struct{}, 1))
	turn := value.(chan struct{})
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	stored, err := s.dutyAt(ctx, d.Name, d.Term)
	if err != nil {
		return err
	}
	msgs := s.messages(ops...)
	msgs[0].Header.Set(jetstream.MsgIDHeader, id)
	if stored.Term != d.Term {
		return fmt.Errorf("%w: term %d of duty %s has ended", cluster.ErrFenced, d.Term, d.Name)
	}
	s.expect(msgs[0], dutyPrefix+d.Name, stored.revision)
	_, err = s.publish(ctx, msgs...)
	return s.explainConflict(ctx, err)
}

// current returns a request that fails with ErrFenced unless a majority of the servers confirms a duty's term.
func (s *State) current(d cluster.Duty) func(context.Context) error {
	return func(ctx context.Context) error {
		return backoff.Repeat(ctx, backoff.Config{Min: time.Millisecond, Max: retryDelayMax}, func() (bool, error) {
			if err := s.write(ctx, d, rand.Text(), []control.Op{{Key: keyProbe}}); !isBusy(err) {
				return false, err
			}
			return true, nil
		})
	}
}

// List implements control.Store. It holds the keys in memory, not the values.
func (s controlStore) List(ctx context.Context, prefix string, visit func(key string, value []byte) error) error {
	return s.ListAfter(ctx, prefix, "", visit)
}

// ListAfter implements control.Lister.
func (s controlStore) ListAfter(ctx context.Context, prefix, after string, visit func(key string, value []byte) error) error {
	return s.ListKeys(ctx, prefix, func(key string) error {
		if key <= after {
			return nil
		}
		value, found, err := s.Get(ctx, key)
		if !found {
			return err // nil if the key was deleted meanwhile
		}
		return visit(key, value)
	})
}

// ListKeys implements control.Lister.
func (s controlStore) ListKeys(ctx context.Context, prefix string, visit func(key string) error) error {
	var keys []string
	timeout := requestTimeout
	err := s.repeat(ctx, func(ctx context.Context) (err error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		if keys, err = s.state.bucket.Keys(ctx, prefix); ctx.Err() != nil {
			timeout = min(2*timeout, listTimeoutMax)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("list control %q: %w", prefix, err)
	}
	for _, key := range slices.DeleteFunc(keys, func(key string) bool { return strings.HasPrefix(key, reserved) }) {
		if err := visit(key); err != nil {
			return err
		}
	}
	return nil
}
