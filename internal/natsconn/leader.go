package natsconn

import (
	"context"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"
)

// StreamReadFromLeader opens a stream and makes its leader answer all reads. With allow_direct, any replica answers,
// even one that has not received the last writes yet. NATS sets allow_direct for buckets, and the nats command sets it
// for new streams.
func StreamReadFromLeader(ctx context.Context, js jetstream.JetStream, name string) (jetstream.Stream, error) {
	stream, err := js.Stream(ctx, name)
	if err != nil {
		return nil, err
	}
	cfg := stream.CachedInfo().Config
	if !cfg.AllowDirect {
		return stream, nil
	}
	cfg.AllowDirect = false
	if updated, err := js.UpdateStream(ctx, cfg); err == nil {
		return updated, nil
	} else if cfg.Replicas > 1 {
		return nil, fmt.Errorf("replicas of stream %s answer reads with old data: set its allow_direct to false: %w", name, err)
	}
	return stream, nil // its only server has everything
}
