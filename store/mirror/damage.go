package mirror

import (
	"context"
	"fmt"
	"io/fs"
	"strings"
	"sync"

	"github.com/cockroachdb/errors" // knows what Pebble marks as corruption
	"github.com/cockroachdb/pebble/v2"
)

// damage records the first damage that a reader, or Pebble's background work, has found in a file.
type damage struct {
	once  sync.Once
	found chan struct{} // closed when there is one
	err   error
}

func newDamage() *damage { return &damage{found: make(chan struct{})} }

// note records damage. It does not block, because Pebble calls it while it reads.
func (d *damage) note(info pebble.DataCorruptionInfo) {
	d.once.Do(func() {
		d.err = fmt.Errorf("%w: %s: %v", ErrDamaged, info.Path, info.Details) //nolint:errorlint // its text, without Pebble's stack
		close(d.found)
	})
}

// Watch blocks until ctx ends or damage is found. It returns the cause of ctx, or an error that wraps ErrDamaged.
// Readers of the damaged file also get errors, and retrying does not help.
func (m *Mirror) Watch(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-m.damage.found:
		return m.damage.err
	}
}

// damagedAtOpen wraps an error of opening with ErrDamaged if files are missing or are not as they were written.
func damagedAtOpen(err error) error {
	if errors.Is(err, pebble.ErrCorruption) || errors.Is(err, pebble.ErrDBNotPristine) || errors.Is(err, fs.ErrNotExist) || strings.Contains(err.Error(), "object size mismatch") {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}
