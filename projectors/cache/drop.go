package cache

import (
	"context"
)

// Drop implements sink.Store. It deletes the pointer to the live generation first, which ends all reads of the
// view.
func (s *Store) Drop(ctx context.Context) error {
	if err := s.change(ctx, command{"del", s.liveKey()}); err != nil {
		return s.classify("drop", err)
	}
	s.live.Store(nil)
	infos, err := s.Generations(ctx)
	if err != nil {
		return err
	}
	for _, info := range infos {
		if err := s.Retire(ctx, info.Number); err != nil {
			return err
		}
	}
	if s.term.Load() == 0 {
		return s.classify("drop", s.change(ctx, command{"del", s.generationsKey(), s.termKey()}))
	}
	return s.classify("drop", s.change(ctx, command{"del", s.generationsKey()}, command{"pexpire", s.termKey(), droppedTermTTL.Milliseconds()}))
}
