package cache

import (
	"context"

	"github.com/lanternist/lanternist/projectors/sink"
)

// PeekCheckpoint reads the checkpoint of a generation that another process writes. Until a Fence, lookups remove nothing,
// and reads return ErrUnavailable if Redis has lost a write that the checkpoint covers.
func (s *Store) PeekCheckpoint(ctx context.Context, number int) (cp sink.Checkpoint, ok bool, err error) {
	s.peeked.Store(true)
	g, err := s.Open(ctx, number)
	if err != nil {
		return cp, false, err
	}
	if cp, ok, err = g.Checkpoint(ctx); err != nil {
		return cp, false, err
	}
	opened := g.(*generation)
	values, err := opened.readUnlessLost(ctx, opened.keys.writes)
	if err != nil {
		return cp, false, s.classify("read checkpoint", err)
	}
	if writes, valid := parseWrites(values[0]); valid {
		opened.saw(writes)
	}
	return cp, ok, nil
}
