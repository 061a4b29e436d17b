package search

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors/sink"
)

// PeekCheckpoint reads the checkpoint of a generation that another process writes. It changes no alias.
func (s *Store) PeekCheckpoint(ctx context.Context, number int) (sink.Checkpoint, bool, error) {
	index := s.names.generation(number).index
	doc, err := s.client.get(ctx, index, checkpointID)
	if err != nil {
		return sink.Checkpoint{}, false, fmt.Errorf("read checkpoint of %s: %w", index, classify(err))
	}
	if !doc.Found {
		return sink.Checkpoint{}, false, nil
	}
	var stored storedCheckpoint
	if err := jsonrecord.Decode(doc.Source, jsonrecord.First, &stored); err != nil || stored.Checkpoint == nil {
		return sink.Checkpoint{}, false, fmt.Errorf("checkpoint of %s cannot be read: %.200s", index, doc.Source)
	}
	return *stored.Checkpoint, true, nil
}
