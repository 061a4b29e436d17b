package deadletter

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/event"
)

// Unwritten has the documents of one projector whose newest versions are not in its sink. Letters of the class
// Unembedded do not count. The zero value has no documents.
type Unwritten struct {
	Count int // without the documents whose letters were discarded

	hasStubs  bool
	store     *Store // nil if versions has all letters
	projector string
	versions  map[uint64]event.Offset // by digest
}

// Unwritten returns the unwritten documents of a projector that runs in this process. It does no I/O.
func (s *Store) Unwritten(projector string) Unwritten {
	u := Unwritten{store: s, projector: projector}
	s.tallies.mu.RLock()
	defer s.tallies.mu.RUnlock()
	if len(s.tallies.of) == 0 {
		return u
	}
	for class, t := range s.tallies.of[escape(projector)] {
		if class == stubClass {
			u.hasStubs = true
		} else if class != Unembedded {
			u.Count += t.letters
		}
	}
	return u
}

// ReadUnwritten reads the unwritten documents of a projector that runs in another process. It reads only keys, and
// writes nothing. It reports false if the projector has more than limit letters and stubs.
func ReadUnwritten(ctx context.Context, store control.Store, projector string, limit int) (Unwritten, bool, error) {
	versions, parked := map[uint64]event.Offset{}, map[uint64]bool{}
	err := control.ListKeys(ctx, store, documentPrefix+escape(projector)+"/", func(key string) error {
		if limit--; limit < 0 {
			return errStop
		}
		e, err := parseEntry(key)
		if err == nil && e.class != Unembedded {
			versions[e.digest] = max(versions[e.digest], e.offset)
			if e.class != stubClass {
				parked[e.digest] = true
			}
		}
		return err
	})
	if errors.Is(err, errStop) {
		return Unwritten{}, false, nil
	}
	if err != nil {
		return Unwritten{}, false, fmt.Errorf("read the dead letters of %s: %w", projector, err)
	}
	return Unwritten{Count: len(parked), hasStubs: len(versions) > len(parked), versions: versions}, true, nil
}

// Empty reports whether HasNewer is false for all documents.
func (u Unwritten) Empty() bool { return u.Count == 0 && !u.hasStubs }

// HasNewer reports whether a newer version of a document is a dead letter, or was discarded. It costs at most as much
// as Store.Parked.
func (u Unwritten) HasNewer(ctx context.Context, documentID string, version event.Offset) (bool, error) {
	switch {
	case u.Empty():
		return false, nil
	case u.store == nil:
		return u.versions[digest(documentID)] > version, nil
	}
	newest, _, err := u.store.newest(ctx, u.projector, documentID, func(entry) bool { return true })
	return newest > version, err
}
