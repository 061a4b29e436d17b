package cache

import (
	"context"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// named is a view whose definition no longer exists.
type named string

func (n named) Name() string             { return string(n) }
func (named) Hash() string               { return "" }
func (named) Cache() *views.CacheOptions { return &views.CacheOptions{} }

// Generations returns the generations of a view whose definition no longer exists.
func (c *Client) Generations(ctx context.Context, view string) ([]sink.Info, error) {
	return c.Store(named(view)).Generations(ctx)
}

// Drop removes everything in Redis that belongs to a view which is no longer defined. See Store.Drop.
func (c *Client) Drop(ctx context.Context, view string) error { return c.Store(named(view)).Drop(ctx) }

// DropUnder is Drop for the holder of the view's lease. It fences the view first.
func (c *Client) DropUnder(ctx context.Context, view string, lease sink.Lease) error {
	s := c.Store(named(view))
	if err := sink.Fence(ctx, s, lease); err != nil {
		return err
	}
	return s.Drop(ctx)
}
