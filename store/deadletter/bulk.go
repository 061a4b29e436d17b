package deadletter

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Limits of the letters that are changed at once.
const (
	bulkLetters = 512
	bulkBytes   = 64 << 20 // of payloads, counted in whole pieces
)

// DiscardAll removes the letters that the filter matches and for which which returns true. It returns how many it has
// removed. which may be nil. each may be nil, and is called with the number so far. After an error, the letters that
// are left can be discarded again. If another node writes some of the letters, it removes the others and returns
// ErrElsewhere. Letters of documents leave stubs, unless the filter has WithStubs.
func (s *Store) DiscardAll(ctx context.Context, f Filter, which func(*Letter) bool, each func(n int)) (int, error) {
	elsewhere := map[string]bool{} // by view
	own := func(l *Letter) bool {
		if which != nil && !which(l) {
			return false
		}
		if s.writerOf(l) == nil {
			elsewhere[viewOf(l.Projector)] = true
			return false
		}
		return true
	}
	n, err := s.bulk(ctx, f, own, each, func(ids []string) (int, error) { return s.discard(ctx, ids, f.WithStubs) })
	if err == nil && len(elsewhere) > 0 {
		views := strings.Join(slices.Sorted(maps.Keys(elsewhere)), ", ")
		err = fmt.Errorf("discard the dead letters of %s: %w; name one view at a time", views, ErrElsewhere)
	}
	return n, err
}

// discard removes the letters with these ids, and returns how many it has removed.
func (s *Store) discard(ctx context.Context, ids []string, withStubs bool) (n int, err error) {
	all, err := s.heads(ctx, ids)
	if err != nil {
		return 0, err
	}
	for _, gone := range s.byWriter(all) {
		var stubs []Letter
		if !withStubs {
			stubs = stubsOf(gone)
		}
		if err := s.write(ctx, gone, stubs); err != nil {
			return n, fmt.Errorf("discard %d dead letters: %w", len(gone), err)
		}
		for i := range gone {
			if !gone[i].IsStub() {
				s.changes.add(Discarded, &gone[i])
			}
		}
		n += len(gone)
	}
	return n, nil
}

// Move changes the projector of the letters that the filter matches and for which which returns true. It returns how
// many it has moved. which may be nil. Beyond one machine, a crash may leave a letter under both projectors.
func (s *Store) Move(ctx context.Context, f Filter, to string, which func(*Letter) bool) (int, error) {
	return s.bulk(ctx, f, which, nil, func(ids []string) (int, error) {
		var put []Letter
		for _, id := range ids {
			l, ok, err := s.get(ctx, id)
			if err != nil {
				return 0, err
			}
			if ok {
				l.Projector, l.Pieces = to, Pieces{}
				l.ID = letterID(&l)
				put = append(put, l)
			}
		}
		gone, err := s.heads(ctx, ids)
		if err != nil {
			return 0, err
		}
		there := make([]string, len(put))
		for i := range put {
			there[i] = put[i].ID
		}
		replaced, err := s.heads(ctx, there)
		if err != nil {
			return 0, err
		}
		if err := s.write(ctx, append(gone, replaced...), put); err != nil {
			return 0, fmt.Errorf("move %d dead letters to %s: %w", len(put), to, err)
		}
		return len(put), nil
	})
}

// bulk calls do with the ids of the chosen letters, some at a time. Nothing else writes letters during a call.
func (s *Store) bulk(ctx context.Context, f Filter, which func(*Letter) bool, each func(n int), do func(ids []string) (int, error)) (n int, err error) {
	var ids []string
	bytes := 0
	flush := func() error {
		if len(ids) == 0 {
			return nil
		}
		s.writing.Lock()
		done, err := do(ids)
		s.writing.Unlock()
		n += done
		ids, bytes = ids[:0], 0
		if each != nil && err == nil {
			each(n)
		}
		return err
	}
	err = s.List(ctx, f, func(l Letter) error {
		if which != nil && !which(&l) {
			return nil
		}
		ids = append(ids, l.ID)
		if bytes += (l.Pieces.Payload + l.Pieces.Event) * pieceBytes; len(ids) < bulkLetters && bytes < bulkBytes {
			return nil
		}
		return flush()
	})
	if err != nil {
		return n, err
	}
	return n, flush()
}

// heads returns the letters with these ids that still exist, without payload and event.
func (s *Store) heads(ctx context.Context, ids []string) ([]Letter, error) {
	var all []Letter
	for _, id := range ids {
		l, ok, err := s.head(ctx, id)
		if err != nil {
			return nil, err
		}
		if ok {
			all = append(all, l)
		}
	}
	return all, nil
}
