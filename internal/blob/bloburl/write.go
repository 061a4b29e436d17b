package bloburl

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/internal/blob"
)

var (
	// ErrExists means that there is an object with this name already.
	ErrExists = blob.ErrExists
	// ErrNotExclusive means that the store cannot refuse to overwrite. Use CreateOver then.
	ErrNotExclusive = blob.ErrNotExclusive
)

// Writer writes one object. The object appears when Close has returned nil, and is then complete and durable. Close
// returns ErrExists if another object with the name has appeared meanwhile. After any other error it is unknown whether
// the object exists.
type Writer struct {
	blob.Writer
	key string
}

// Create begins an object that does not exist yet. Close or Abort must be called.
func Create(ctx context.Context, b *blob.Bucket, key string) (*Writer, error) {
	return create(ctx, b, key, true)
}

// CreateOver is Create for stores that cannot refuse to overwrite, and for objects that may be overwritten.
func CreateOver(ctx context.Context, b *blob.Bucket, key string) (*Writer, error) {
	return create(ctx, b, key, false)
}

func create(ctx context.Context, b *blob.Bucket, key string, exclusive bool) (*Writer, error) {
	w, err := b.NewWriter(ctx, key, exclusive)
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", key, err)
	}
	return &Writer{w, key}, nil
}

// Close makes the object appear.
func (w *Writer) Close() error {
	if err := w.Writer.Close(); err != nil {
		return fmt.Errorf("write %s: %w", w.key, err)
	}
	return nil
}

// Abort ends the writing. The object does not appear.
func (w *Writer) Abort() error {
	if err := w.Writer.Abort(); err != nil {
		return fmt.Errorf("abort %s: %w", w.key, err)
	}
	return nil
}
