package ingest

import (
	"context"

	"github.com/lanternist/lanternist/cdc"
)

// applyPublication changes the publication, unless another node has become the reader of the slot.
func applyPublication(ctx context.Context, source cdc.Config, plan *cdc.PublicationPlan) error {
	if source.TakeSlot != nil && len(plan.SQL) > 0 {
		if err := source.TakeSlot(ctx); err != nil {
			return err
		}
	}
	return cdc.ApplyPublication(ctx, source, plan)
}
