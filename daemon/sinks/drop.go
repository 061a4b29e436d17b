package sinks

import (
	"context"

	"github.com/lanternist/lanternist/projectors/sink"
)

// fenced is a Sink that refuses the changes of a replaced process.
type fenced interface {
	dropUnder(ctx context.Context, view string, lease sink.Lease) error
}

// DropUnder is Drop for the holder of a view's lease. It fences the sink first, and returns an error that wraps
// journal.ErrFenced if the lease is lost. With a nil lease it is Drop.
func (s *OpenSink) DropUnder(ctx context.Context, view string, lease sink.Lease) error {
	if lease == nil {
		return s.Drop(ctx, view)
	}
	if sink, ok := s.Sink.(fenced); ok {
		return sink.dropUnder(ctx, view, lease)
	}
	if err := lease.Confirm(ctx); err != nil {
		return err
	}
	return s.Drop(ctx, view)
}

func (s *searchSink) dropUnder(ctx context.Context, view string, lease sink.Lease) error {
	return s.client.DropUnder(ctx, view, lease)
}

func (s *cacheSink) dropUnder(ctx context.Context, view string, lease sink.Lease) error {
	return s.client.DropUnder(ctx, view, lease)
}

func (s *postgresSink) dropUnder(ctx context.Context, view string, lease sink.Lease) error {
	return s.client.DropUnder(ctx, view, lease)
}
