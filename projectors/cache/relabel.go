package cache

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Fits implements sink.Store.
func (s *Store) Fits(earlier sink.Store) bool {
	other, ok := earlier.(*Store)
	return ok && s.ttl == other.ttl && slices.Equal(s.lookups, other.lookups)
}

// HasLayout implements sink.Store.
func (s *Store) HasLayout(ctx context.Context, number int) (bool, error) {
	r, ok, err := s.record(ctx, number)
	if !ok {
		return false, s.classify("read layout", cmp.Or(err, errGone(number)))
	}
	return slices.Equal(r.Lookups, s.lookups), nil
}

// Relabel implements sink.Store.
func (s *Store) Relabel(ctx context.Context, earlier sink.Store, info sink.Info) error {
	if err := s.relabel(ctx, info); err != nil {
		return s.classify("relabel generation", err)
	}
	s.live.Store(nil)
	if other, ok := earlier.(*Store); ok && other.hash != s.hash {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.readers, other.hash)
	}
	return nil
}

func (s *Store) relabel(ctx context.Context, info sink.Info) error {
	select {
	case s.checking <- struct{}{}: // a check of evictions writes the record, too
		defer func() { <-s.checking }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	r, ok, err := s.record(ctx, info.Number)
	if !ok {
		return cmp.Or(err, errGone(info.Number))
	}
	r.Hash, r.Binding, r.Definition, r.Epoch, r.Behavior = info.Hash, info.Binding, info.Definition, info.Epoch, info.Behavior
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return s.change(ctx, command{"hset", s.generationsKey(), info.Number, text})
}
