package journal

import (
	"context"

	"github.com/lanternist/lanternist/internal/row"
)

// Log is an engine: a durable sequence of opaque entries, numbered without holes. One goroutine calls Append;
// the other methods are safe for concurrent use.
type Log interface {
	// Append stores entry under sequence, which must be the last sequence plus one; an empty log takes any sequence
	// above zero. The entry is durable on return, and the log does not keep its memory. ErrFenced means that another
	// process has written, ErrTooLarge that the entry is over MaxEntry. After any other error it is unknown whether the
	// entry is stored, and the log refuses further appends until it is opened again.
	Append(ctx context.Context, sequence uint64, entry []byte) error
	// Read returns the entry of a sequence, in memory that belongs to the caller. The error is ErrNotFound if there is
	// no such entry, and ErrCorrupt if it exists but cannot be read.
	Read(ctx context.Context, sequence uint64) ([]byte, error)
	// Bounds returns the sequences of the first and last entry; both are 0 when there is none.
	Bounds(ctx context.Context) (first, last uint64, err error)
	// Trim removes the entries before a sequence. It never removes the last entry.
	Trim(ctx context.Context, before uint64) error
	// Size returns the space that the log takes where it is stored, in bytes. It may lag behind Trim.
	Size(ctx context.Context) (int64, error)
	// MaxEntry returns the size of the largest entry that Append takes, in bytes.
	MaxEntry() int
	// MaxInline returns the size of the largest entry that is stored directly, in bytes. Larger ones, up to MaxEntry,
	// are stored elsewhere, and Read returns them in the same way. They cost more, so events are combined into one
	// entry only up to MaxInline.
	MaxInline() int
	// Close releases the log. Calls after it fail.
	Close() error
}

// Schemas finds the definition that an event's rows have.
type Schemas interface {
	Schema(id uint32) (*row.Schema, bool)
}
