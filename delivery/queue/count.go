package queue

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// Count returns how many unacknowledged messages the control store has of a queue, which need not be open.
func Count(ctx context.Context, store control.Store, name string) (n int, err error) {
	err = control.ListKeys(ctx, store, keysOf(name).messages(), func(string) error {
		n++
		return nil
	})
	if err != nil {
		return 0, fmt.Errorf("count the messages of queue %s: %w", name, err)
	}
	return n, nil
}

// FirstOffset returns the offset of the oldest stored message. It leaves out existing rows, and keys that dead letters
// have held for some time. The queue need not be open.
func FirstOffset(ctx context.Context, store control.Store, name string) (first event.Offset, found bool, err error) {
	err = eachStored(ctx, store, name, func(m *message) {
		if (m.Pieces == 0 || m.Detached) && (!found || m.Offset < first) {
			first, found = m.Offset, true
		}
	})
	return first, found && err == nil, err
}

// HasOnlyCopies reports whether a queue has messages that a reader of the journal may miss if it begins at FirstOffset.
// The queue need not be open.
func HasOnlyCopies(ctx context.Context, store control.Store, j *journal.Journal, name string) (has bool, err error) {
	err = eachStored(ctx, store, name, func(m *message) {
		has = has || m.Pieces > 0 && (!m.Detached || j.Retains(m.Offset) != nil)
	})
	return has, err
}

func eachStored(ctx context.Context, store control.Store, name string, visit func(*message)) error {
	err := jsonrecord.Each(ctx, store, keysOf(name).messages(), format, func(_ string, m *message) error {
		visit(m)
		return nil
	})
	if err != nil {
		return fmt.Errorf("read the messages of queue %s: %w", name, err)
	}
	return nil
}

// Stored returns the projector names of the queues that have data in the control store.
func Stored(ctx context.Context, store control.Store) (projectors []string, err error) {
	err = control.ListKeys(ctx, store, keyPrefix, func(key string) error {
		escaped, _, _ := strings.Cut(key[len(keyPrefix):], "/")
		name, err := url.PathUnescape(escaped)
		if !slices.Contains(projectors, Prefix+name) {
			projectors = append(projectors, Prefix+name)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list the stored queues: %w", err)
	}
	return projectors, nil
}
