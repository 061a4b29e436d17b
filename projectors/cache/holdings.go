package cache

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Holding is what Redis has of a view, written by any number of deployments.
type Holding struct {
	View        string
	Generations []sink.Info // one whose removal was interrupted has no Hash
}

// Holdings lists the views under the client's prefix, of all deployments, by name. It scans all keys of the server.
func (c *Client) Holdings(ctx context.Context) ([]Holding, error) {
	views, err := c.storedViews(ctx)
	if err != nil {
		return nil, classify("list views", err)
	}
	holdings := make([]Holding, 0, len(views))
	for _, view := range views {
		generations, err := c.Generations(ctx, view)
		if err != nil {
			return nil, err
		}
		holdings = append(holdings, Holding{View: view, Generations: generations})
	}
	return holdings, nil
}

// storedViews returns the names of the views that have generations.
func (c *Client) storedViews(ctx context.Context) ([]string, error) {
	begin, end := c.cfg.Prefix+"{", "}:generations"
	var mu sync.Mutex // masters are scanned at the same time
	var views []string
	scan := func(ctx context.Context, node *redis.Client) error {
		keys := node.Scan(ctx, 0, escapeGlob(begin)+"*"+end, scanCount).Iterator()
		for key := range keys.Vals(ctx) {
			mu.Lock()
			views = append(views, strings.TrimSuffix(strings.TrimPrefix(key, begin), end))
			mu.Unlock()
		}
		return keys.Err()
	}
	var err error
	switch node := commandsOf(c).(type) {
	case *redis.ClusterClient:
		err = node.ForEachMaster(ctx, scan)
	case *redis.Client:
		err = scan(ctx, node)
	default:
		err = fmt.Errorf("keys of a %T cannot be scanned", node)
	}
	slices.Sort(views)
	return slices.Compact(views), err
}

// DeleteGenerations deletes generations of a view, also the one that readers see, and leaves the others. It may be
// repeated.
func (c *Client) DeleteGenerations(ctx context.Context, view string, numbers []int) error {
	s := c.Store(named(view))
	live, err := commandsOf(c).Get(ctx, s.liveKey()).Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		return s.classify("delete generations", err)
	}
	if number, _, err := splitPointer(live); err == nil && slices.Contains(numbers, number) {
		if err := commandsOf(c).Del(ctx, s.liveKey()).Err(); err != nil {
			return s.classify("delete generations", err)
		}
	}
	for _, number := range numbers {
		if err := s.Retire(ctx, number); err != nil {
			return err
		}
	}
	left, err := s.Generations(ctx)
	if err != nil || len(left) > 0 {
		return err
	}
	return s.classify("delete generations", commandsOf(c).Del(ctx, s.termKey()).Err())
}
