package decider

import (
	"context"

	"github.com/lanternist/lanternist/eventstore"
)

// marks stores which services have answered a process. Like its checkpoint, each mark is a snapshot.
type marks struct {
	store   *eventstore.Store
	process string
}

// Get implements executor.MarkStore.
func (m marks) Get(ctx context.Context, key string) (value []byte, found bool, err error) {
	stored, err := m.store.ReadSnapshot(ctx, m.process, key)
	return stored.State, stored.Version > 0, err
}

// Put implements executor.MarkStore.
func (m marks) Put(ctx context.Context, key string, value []byte) error {
	return m.store.SaveSnapshot(ctx, m.process, key, eventstore.Snapshot{Version: 1, State: value})
}
