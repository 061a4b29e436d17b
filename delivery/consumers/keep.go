package consumers

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

// keyPrefix begins the key under which the record of a consumer is stored. The consumer's name follows.
const keyPrefix = "consumers/seen/"

const (
	// saveEvery is how often the records that have changed are saved.
	saveEvery = time.Minute
	// lastSaveWithin bounds the save at the end of Run.
	lastSaveWithin = 5 * time.Second
)

// Run stores the records of what consumers were given in the control store, until the context is done, whose cause it
// returns. It saves every minute and at the end. What consumers are given does not depend on it, so an error is logged,
// and Run tries again.
func (s *Set) Run(ctx context.Context, store control.Store, log *slog.Logger) error {
	tick := time.NewTicker(saveEvery)
	defer tick.Stop()
	for ctx.Err() == nil {
		if err := s.Save(ctx, store); err != nil && ctx.Err() == nil {
			log.Warn("records of consumers not saved", "error", err)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastSaveWithin)
	defer cancel()
	if err := s.Save(last, store); err != nil {
		log.Warn("records of consumers not saved", "error", err)
	}
	return context.Cause(ctx)
}

// Restore adds what was saved before to the records. The first Save does it, too.
func (s *Set) Restore(ctx context.Context, store control.Store) error {
	s.restoring.Lock()
	defer s.restoring.Unlock()
	if s.restored {
		return nil
	}
	byName, before := s.all(), map[string]map[string]Seen{}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		types := map[string]Seen{}
		if _, err := jsonrecord.Read(ctx, store, keyPrefix+name, jsonrecord.First, &types); err != nil {
			return fmt.Errorf("record of consumer %s: %w", name, err)
		}
		before[name] = types
	}
	for name, types := range before {
		byName[name].seen.restore(types)
	}
	s.restored = true
	return nil
}

// Save saves the records that have changed, together with what was saved before.
func (s *Set) Save(ctx context.Context, store control.Store) error {
	if err := s.Restore(ctx, store); err != nil {
		return err
	}
	s.saving.Lock()
	defer s.saving.Unlock()
	s.mu.Lock()
	byName, removed := s.byName, s.removed
	s.mu.Unlock()
	for _, name := range removed {
		if err := store.Delete(ctx, keyPrefix+name); err != nil {
			return fmt.Errorf("delete record of consumer %s: %w", name, err)
		}
	}
	s.mu.Lock()
	s.removed = s.removed[len(removed):]
	s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		seen := byName[name].seen
		types := seen.changes()
		if types == nil {
			continue
		}
		if err := jsonrecord.Write(ctx, store, keyPrefix+name, types); err != nil {
			seen.unsaved()
			return fmt.Errorf("record of consumer %s: %w", name, err)
		}
	}
	return nil
}

func (s *deliveries) restore(before map[string]Seen) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fresh {
		return
	}
	for name, old := range before {
		now, known := s.types[name]
		if !known {
			now = old
		} else {
			now.Events += old.Events
			now.Failed += old.Failed
		}
		s.types[name] = now
	}
}

// changes returns all types if something has changed since the last call, else nil.
func (s *deliveries) changes() map[string]Seen {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.changed {
		return nil
	}
	s.changed = false
	return maps.Clone(s.types)
}

func (s *deliveries) unsaved() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changed = true
}
