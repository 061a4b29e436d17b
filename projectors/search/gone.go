package search

import (
	"context"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Drop removes everything in the cluster that belongs to a view which is no longer defined. See Store.Drop.
func (c *Client) Drop(ctx context.Context, view string) error {
	return newStore(c, view, nil, nil).Drop(ctx)
}

// DropUnder is Drop for the holder of the view's lease. It fences the view first.
func (c *Client) DropUnder(ctx context.Context, view string, lease sink.Lease) error {
	s := newStore(c, view, nil, nil)
	if err := sink.Fence(ctx, s, lease); err != nil {
		return err
	}
	return s.Drop(ctx)
}
