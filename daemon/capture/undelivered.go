package capture

import (
	"context"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/queue"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
)

// undelivered describes what the readers of events lose with a journal whose last batch has a sequence.
func undelivered(ctx context.Context, store control.Store, last uint64) (lines []string, err error) {
	var readers []string
	err = control.ListKeys(ctx, store, kind.StreamCheckpoints, func(key string) error {
		readers = append(readers, strings.TrimPrefix(key, kind.StreamCheckpoints))
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list the readers of events: %w", err)
	}
	for _, reader := range readers {
		if name, ok := strings.CutPrefix(reader, queue.Prefix); ok {
			if n, err := queue.CountUncopied(ctx, store, name); err != nil {
				return nil, err
			} else if n > 0 {
				lines = append(lines, reader+": "+output.Count(n, "unacknowledged message", "unacknowledged messages"))
			}
		}
		checkpoint, _, err := stream.LoadCheckpoint(ctx, store, reader)
		if err != nil && sink.Class(err) != sink.Fatal { // with a damaged checkpoint, all events count
			return nil, err
		}
		if checkpoint.Offset.Sequence() < last {
			lines = append(lines, fmt.Sprintf("%s: its events after offset %s, up to batch %d", reader, checkpoint.Offset, last))
		}
	}
	return lines, nil
}
