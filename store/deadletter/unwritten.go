package deadletter

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/control"
)

// Unwritten has the documents of one projector whose newest versions are not in its sink. Letters of the class
// Unembedded do not count. The zero value has no documents.
type Unwritten struct {
	Count int // with the documents whose letters were discarded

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
		if class != Unembedded {
			u.Count += t.letters
		}
	}
	return u
}

// ReadUnwritten reads the unwritten documents of a projector that runs in another process. It reads only keys, and
// writes nothing. It reports false if the projector has more than limit letters and stubs.
func ReadUnwritten(ctx context.Context, store control.Store, projector string, limit int) (Unwritten, bool, error) {
	versions := map[uint64]event.Offset{}
	err := control.ListKeys(ctx, store, documentPrefix+escape(projector)+"/", func(key string) error {
		if limit--; limit < 0 {
			return errStop
		}
		e, err := parseEntry(key)
		if err == nil && e.class != Unembedded {
			versions[e.digest] = max(versions[e.digest], e.offset)
		}
		return err
	})
	if errors.Is(err, errStop) {
		return Unwritten{}, false, nil
	}
	if err != nil {
		return Unwritten{}, false, fmt.Errorf("read the dead letters of %s: %w", projector, err)
	}
	return Unwritten{Count: len(versions), versions: versions}, true, nil
}

// ReadFailed is Store.Failed for a projector that runs in another process. It reads only keys.
func ReadFailed(ctx context.Context, store control.Store, projector, documentID string) (failed bool, _ error) {
	err := control.ListKeys(ctx, store, documentKeys(escape(projector), digest(documentID)), func(key string) error {
		e, err := parseEntry(key)
		failed = failed || err == nil && e.class != Unembedded
		return err
	})
	if err != nil {
		return false, fmt.Errorf("look for dead letters of %s of %s: %w", documentID, projector, err)
	}
	return failed, nil
}

// Empty reports whether there is no such document.
func (u Unwritten) Empty() bool { return u.Count == 0 }

// Failed returns the newest version of a document that is a dead letter or was discarded, and reports whether there is
// one. It costs at most as much as Store.Parked.
func (u Unwritten) Failed(ctx context.Context, documentID string) (newest event.Offset, failed bool, err error) {
	switch {
	case u.Empty():
		return 0, false, nil
	case u.store == nil:
		newest, failed = u.versions[digest(documentID)]
		return newest, failed, nil
	}
	return u.store.Failed(ctx, u.projector, documentID)
}
