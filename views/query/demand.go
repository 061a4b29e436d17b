package query

import (
	"context"
	"fmt"
)

// Demand is what a read needs from a sink that may have gone back. With the zero value, the sink refuses the read until
// it has all lost documents again.
type Demand struct {
	// Lenient accepts older documents while the lost ones are written again.
	Lenient bool
	// Generation is the one that the reader's position belongs to; 0 accepts any. A sink can lose a promotion, too.
	Generation int
}

type demandKey struct{}

// WithDemand returns the context of a read with a demand.
func WithDemand(ctx context.Context, d Demand) context.Context {
	return context.WithValue(ctx, demandKey{}, d)
}

// DemandOf returns the demand of a read, or the zero value.
func DemandOf(ctx context.Context) Demand {
	d, _ := ctx.Value(demandKey{}).(Demand)
	return d
}

// Admit returns an error that wraps ErrUnavailable unless the live generation may answer.
func (d Demand) Admit(live int) error {
	if d.Generation != 0 && d.Generation != live {
		return fmt.Errorf("%w: generation %d is live instead of %d", ErrUnavailable, live, d.Generation)
	}
	return nil
}
