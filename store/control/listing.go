package control

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// listing is a List, or a similar call, that is in progress. Between two keys it holds no lock, because a visit may
// take long, and may change the store or close it. So Close ends all listings.
type listing struct {
	iter  *pebble.Iterator
	begun bool
}

// listings has the listings that are in progress.
type listings struct {
	mu  sync.Mutex
	all map[*listing]bool
}

// ListAfter implements Lister.
func (s *pebbleStore) ListAfter(ctx context.Context, prefix, after string, visit func(key string, value []byte) error) error {
	return s.iterate(ctx, prefix, after, true, visit)
}

// ListKeys implements Lister.
func (s *pebbleStore) ListKeys(ctx context.Context, prefix string, visit func(key string) error) error {
	return s.iterate(ctx, prefix, "", false, func(key string, _ []byte) error { return visit(key) })
}

// iterate visits the keys that begin with prefix and come after one, as they were when it began. A value is
// valid until visit returns.
func (s *pebbleStore) iterate(ctx context.Context, prefix, after string, values bool, visit func(key string, value []byte) error) error {
	lower := prefix
	if after >= prefix {
		lower = after + "\x00"
	}
	upper := prefixEnd(prefix)
	if upper != nil && lower >= string(upper) {
		return nil
	}
	l, err := s.list(ctx, &pebble.IterOptions{LowerBound: []byte(lower), UpperBound: upper})
	if err != nil {
		return fmt.Errorf("list control %q: %w", prefix, err)
	}
	var value []byte
	for {
		key, more, err := s.next(ctx, l, values, &value)
		if err != nil {
			return errors.Join(fmt.Errorf("list control %q: %w", prefix, damaged(err)), s.end(l))
		}
		if !more {
			break
		}
		if err := visit(key, value); err != nil {
			return errors.Join(err, s.end(l))
		}
	}
	if err := s.end(l); err != nil {
		return fmt.Errorf("list control %q: %w", prefix, damaged(err))
	}
	return nil
}

func (s *pebbleStore) list(ctx context.Context, opts *pebble.IterOptions) (*listing, error) {
	db, done, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	iter, err := db.NewIterWithContext(ctx, opts)
	if err != nil {
		return nil, damaged(err)
	}
	l := &listing{iter: iter}
	s.listings.mu.Lock()
	defer s.listings.mu.Unlock()
	if s.listings.all == nil {
		s.listings.all = map[*listing]bool{}
	}
	s.listings.all[l] = true
	return l, nil
}

// next moves to the next key. If the value is wanted, next copies it, because the store may be closed during the visit.
func (s *pebbleStore) next(ctx context.Context, l *listing, wanted bool, value *[]byte) (key string, more bool, err error) {
	_, done, err := s.open(ctx)
	if err != nil {
		return "", false, err
	}
	defer done()
	if l.begun {
		more = l.iter.Next()
	} else {
		l.begun, more = true, l.iter.First()
	}
	if !more {
		return "", false, l.iter.Error()
	}
	if wanted {
		v, err := l.iter.ValueAndErr()
		if err != nil {
			return "", false, err
		}
		*value = append((*value)[:0], v...)
	}
	return string(l.iter.Key()), true, nil
}

// end ends a listing, unless Close has.
func (s *pebbleStore) end(l *listing) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	s.listings.mu.Lock()
	defer s.listings.mu.Unlock()
	if !s.listings.all[l] {
		return nil
	}
	delete(s.listings.all, l)
	return l.iter.Close()
}

// endAll ends the listings that are in progress: each returns ErrClosed at its next key. The
// caller holds mu exclusively.
func (s *pebbleStore) endAll() error {
	var errs []error
	for l := range s.listings.all {
		errs = append(errs, l.iter.Close())
	}
	s.listings.all = nil
	return errors.Join(errs...)
}
