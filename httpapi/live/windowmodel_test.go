package live

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/store/mirror"
)

// modelWindow is the part of a modelClient that follows a window.
type modelWindow struct {
	order    []string
	edge     uint64
	searches chan modelSearch
}

// modelSearch is a running Window.Read. The model's goroutine sends it all matches.
type modelSearch struct {
	after mirror.Progress
	found chan []Document
}

// subscribeWindow gives the query a window. A resumed query keeps its limit.
func (c *modelClient) subscribeWindow() {
	searches, limit := make(chan modelSearch, 1), c.random.IntN(4)
	if c.query.Window != nil {
		limit = c.query.Window.Limit
	}
	read := func(ctx context.Context, after mirror.Progress, size int) ([]Document, bool, error) {
		search := modelSearch{after, make(chan []Document, 1)}
		searches <- search
		select {
		case all := <-search.found:
			return all[:min(len(all), size)], len(all) > size, nil
		case <-ctx.Done():
			return nil, false, context.Cause(ctx)
		}
	}
	c.query.Window = &Window{Limit: limit, SortKey: byNote, Read: read, Resumed: c.edge}
	c.s, c.searches = c.subscribe(c.query), searches
	c.hubs.mu.Lock()
	defer c.hubs.mu.Unlock()
	w := c.s.window
	w.capacity = w.needed() + c.random.IntN(3)
	w.readSize = w.capacity
}

// planSearch makes the steps of a search. It fetches one document in each step, so it is no snapshot.
func (c *modelClient) planSearch(search modelSearch) {
	var all []Document
	for n := range modelIDs {
		c.steps = append(c.steps, func() {
			id := strconv.Itoa(n)
			found := c.fetch(id, search.after)
			if body := c.selected(id, found.body); body != nil {
				all = append(all, Document{id, found.version, body})
			}
		})
	}
	c.steps = append(c.steps, func() { search.found <- sortedByNote(all) })
}

// checkWindow compares the client's documents and their order with the first matches in the source.
func (c *modelClient) checkWindow(b Batch) {
	switch c.edge = b.Edge; {
	case b.IDs != nil:
		c.order = b.IDs
	case b.Order != nil && slices.Equal(b.Order, c.order):
		c.t.Fatalf("batch %s repeats the order", text(b))
	case b.Order != nil:
		c.order = b.Order
	}
	var want []Document
	for id := range c.states[c.position] {
		if body := c.selected(id, c.compose(id, c.position)); body != nil {
			want = append(want, Document{ID: id, Body: body})
		}
	}
	if want = sortedByNote(want); c.query.Window.Limit > 0 {
		want = want[:min(len(want), c.query.Window.Limit)]
	}
	same := func(id string, d Document) bool { return id == d.ID && bytes.Equal(c.documents[id].Body, d.Body) }
	if len(c.documents) != len(want) || !slices.EqualFunc(c.order, want, same) {
		c.t.Fatalf("after batch %s, the client has %s in the order %s, want %s", text(b), slices.Collect(maps.Values(c.documents)), c.order, want)
	}
}
