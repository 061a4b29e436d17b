package copies

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// Verify reads all files of a copy and compares each with its hash. The error names all damaged files.
func (s *Store) Verify(ctx context.Context, m *Manifest, progress func(done, total int64)) error {
	s, err := s.at(ctx)
	if err != nil {
		return fmt.Errorf("verify mirror checkpoint: %w", err)
	}
	found := make(chan error, len(m.Files))
	err = s.each(ctx, m, progress, func(ctx context.Context, f File, count func(int64)) error {
		err := s.copy(ctx, m, f, io.Discard, count)
		if damaged := new(DamagedError); errors.As(err, &damaged) {
			found <- damaged
			return nil
		}
		return err
	})
	close(found)
	for damaged := range found {
		err = errors.Join(err, damaged)
	}
	return err
}
