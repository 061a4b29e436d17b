package ingest

import (
	"context"
	"errors"
	"fmt"
)

// checkWidth refuses a piece whose definition lacks a column that the snapshot has. Its rows would replace those of the
// stream, which have the column's values. It returns errSessionEnded if reading ends first.
func (s *loadSession) checkWidth(ctx, reading context.Context, p piece) error {
	switch err := s.CheckWidth(ctx, p.schema); {
	case err == nil:
		return nil
	case errors.Is(context.Cause(reading), errSessionEnded):
		return errSessionEnded
	default:
		return fmt.Errorf("load %s: %w", p, err)
	}
}
