package control

import (
	"fmt"
	"io/fs"
	"strings"

	"github.com/cockroachdb/errors" // knows what Pebble marks as corruption
	"github.com/cockroachdb/pebble/v2"
)

// damaged wraps an error with ErrDamaged if it means that files are gone, or are not as they were written.
func damaged(err error) error {
	if errors.Is(err, pebble.ErrCorruption) || errors.Is(err, pebble.ErrDBNotPristine) || errors.Is(err, fs.ErrNotExist) || strings.Contains(err.Error(), "object size mismatch") {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}
