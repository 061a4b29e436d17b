package search

import (
	"context"
	"fmt"
)

// Drop implements sink.Store. An index is deleted with its aliases, in one step.
func (s *Store) Drop(ctx context.Context) error {
	if s.nameFail != nil {
		return s.nameFail
	}
	states, err := s.heldStates(ctx)
	if err != nil {
		return err
	}
	for index := range states {
		if err := s.deleteIndex(ctx, index); err != nil {
			return fmt.Errorf("drop %s: %w", index, err)
		}
	}
	return nil
}
