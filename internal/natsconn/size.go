package natsconn

import (
	"context"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/internal/diag"
)

// Codes with which a server refuses a size, or a message beyond it.
const (
	codeNoStorage    jetstream.ErrorCode = 10047
	codeNotStored    jetstream.ErrorCode = 10077
	codeSizeRequired jetstream.ErrorCode = 10113
	codeSizeTooLarge jetstream.ErrorCode = 10122
)

// Grow raises the limit of a stream to size bytes, and returns the stream. It never adds or lowers a limit, because the
// server would delete the messages beyond it.
func Grow(ctx context.Context, js jetstream.JetStream, stream jetstream.Stream, size int64) (jetstream.Stream, error) {
	cfg := stream.CachedInfo().Config
	if cfg.MaxBytes <= 0 || cfg.MaxBytes >= size {
		return stream, nil
	}
	cfg.MaxBytes = size
	return js.UpdateStream(ctx, cfg)
}

// SizeRefused reports whether the account does not allow a stream with the size that was asked for.
func SizeRefused(err error) bool {
	return Code(err) == codeSizeRequired || Code(err) == codeSizeTooLarge
}

// ExplainSize adds the remedy to an error about the size of a stream. It returns other errors, and nil, as they are.
func ExplainSize(err error) error {
	switch code := Code(err); {
	case code == codeSizeRequired:
		return diag.BadInput(fmt.Errorf("%w: set journal.stream_size", err))
	case code == codeSizeTooLarge:
		return diag.BadInput(fmt.Errorf("%w: lower journal.stream_size", err))
	case code == codeNoStorage:
		return fmt.Errorf("%w: add storage, or lower journal.stream_size, which each of three streams reserves", err)
	case code == codeNotStored && strings.Contains(err.Error(), "maximum bytes"):
		return fmt.Errorf("%w: the stream is full; raise journal.stream_size and restart", err)
	}
	return err
}
