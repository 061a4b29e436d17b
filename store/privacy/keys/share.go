package keys

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/store/control"
)

// Share is the first step of the writer of shared keys. If the control store has no keys yet, it copies those of
// SharedConfig.Folder, and then stores Record. It returns how many it has copied. The folder is not changed, and not
// used afterwards. If Share is interrupted, the next call begins again.
func (s *Store) Share(ctx context.Context) (copied int, err error) {
	if s.shared == nil {
		return 0, errors.New("share keys: they were not opened with OpenShared")
	}
	if copied, err = s.shared.share(ctx); err != nil {
		return 0, fmt.Errorf("share keys: %w", err)
	}
	s.shared.folder.Store(nil)
	return copied, nil
}

func (s *shared) share(ctx context.Context) (copied int, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	record, found, err := s.control.Get(ctx, Record)
	if err != nil {
		return 0, err
	}
	var n identity
	switch folder := s.folder.Load(); {
	case IsShared(record):
		return 0, s.identify(record)
	case found && (folder == nil || folder.ID() != string(record)):
		return 0, fmt.Errorf("%w: personal data was sealed with the folder of keys %s, which this machine does not have", ErrLost, record)
	case folder != nil:
		n = folder.identity
		copied, err = folder.copyTo(ctx, s.control)
	default:
		n, err = newIdentity(s.master)
	}
	if err != nil {
		return 0, err
	}
	if record, err = json.Marshal(sharedRecord{Format: sharedFormat, Identity: n.stored}); err != nil {
		return 0, err
	}
	if err := s.control.Put(ctx, Record, record); err != nil {
		return 0, err
	}
	return copied, s.identify(record)
}

// copyTo copies the keys of a folder, and the marks of the destroyed ones. It returns the number of keys.
func (s *Store) copyTo(ctx context.Context, to control.Store) (copied int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var ops []control.Op
	add := func(more []control.Op) error {
		if ops = append(ops, more...); len(ops) < 2*keysPerWrite {
			return nil
		}
		full := ops
		ops = nil
		return control.Apply(ctx, to, full...)
	}
	for _, t := range s.tables {
		err := t.visit(func(place uint64, content slot) error {
			if content.state() == stateDestroyed {
				return add(destroyOps(Ref{place, content.id()}))
			}
			copied++
			return add(storeOps(place, content))
		})
		if err != nil {
			return 0, err
		}
	}
	for ref := range s.gone {
		if err := add(destroyOps(ref)); err != nil {
			return 0, err
		}
	}
	if len(ops) == 0 {
		return copied, nil
	}
	return copied, control.Apply(ctx, to, ops...)
}

// visit calls f for each place that is not free. f may keep the content.
func (t *table) visit(f func(place uint64, content slot) error) error {
	for number := range t.pages {
		page := make([]byte, pageSize)
		if err := t.read(page, int64(number*pageSize)); err != nil {
			return err
		}
		for i := range pageSlots {
			place, content := t.place(number, i), slot(page[i*slotSize:(i+1)*slotSize])
			if err := content.check(); err != nil {
				return fmt.Errorf("%w: place %d of %s: %w", ErrLost, place, t.path, err)
			}
			if content.state() == stateFree {
				continue
			}
			if err := f(place, content); err != nil {
				return err
			}
		}
	}
	return nil
}
