package deadletter

import (
	"context"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/store/control"
)

// countingStore counts the changes that one duty makes.
type countingStore struct {
	control.Store
	changes int
}

func (c *countingStore) Put(ctx context.Context, key string, value []byte) error {
	c.changes++
	return c.Store.Put(ctx, key, value)
}

func (c *countingStore) Delete(ctx context.Context, key string) error {
	c.changes++
	return c.Store.Delete(ctx, key)
}

func TestSharedStores(t *testing.T) {
	home, ctx := openControl(t, t.TempDir()), t.Context()
	node := func(held map[string]control.Store) *Store {
		s := open(t, home)
		s.Share(func(view string) control.Store { return held[view] })
		return s
	}
	letter := func(view, document string) Letter {
		return Letter{Projector: view + ".search", View: view, Generation: 1, DocumentID: document, Offset: 5, Reason: "no"}
	}
	orders, users := &countingStore{Store: home}, &countingStore{Store: home}
	onLeader := map[string]control.Store{"users": users}
	leader, follower := node(onLeader), node(map[string]control.Store{"orders": orders})
	must(t, follower.Park(ctx, letter("orders", "1")))
	must(t, follower.Park(ctx, letter("orders", "2")))
	must(t, leader.Park(ctx, letter("users", "1")))
	park(t, leader, "relay.hook", "event", 5)
	if orders.changes != 2*users.changes || users.changes == 0 {
		t.Errorf("%d and %d changes under the duties of the views", orders.changes, users.changes)
	}

	// The leader reads the follower's letters, and does not change them.
	if _, parked, err := leader.Parked(ctx, "orders.search", "1"); err != nil || !parked {
		t.Errorf("parked: %t, %v", parked, err)
	}
	if err := leader.Park(ctx, letter("orders", "3")); !errors.Is(err, ErrElsewhere) {
		t.Errorf("park: %v", err)
	}
	if n, err := leader.DiscardAll(ctx, Filter{}, nil, nil); n != 2 || !errors.Is(err, ErrElsewhere) {
		t.Errorf("discard: %d, %v", n, err)
	}
	wantList(t, leader, Filter{}, "orders.search 1@5", "orders.search 2@5")
	must(t, leader.Recount(ctx, "orders"))
	if n := leader.Count("orders.search"); n != 2 {
		t.Errorf("the leader counts %d letters", n)
	}

	// It takes the view over.
	must(t, follower.Resolve(ctx, "orders.search", "1", 6))
	must(t, follower.Park(ctx, letter("orders", "4")))
	onLeader["orders"] = orders
	must(t, leader.Recount(ctx, "orders"))
	must(t, leader.Resolve(ctx, "orders.search", "2", 6))
	must(t, leader.Resolve(ctx, "orders.search", "4", 6))
	must(t, follower.Recount(ctx, "orders"))
	wantList(t, leader, Filter{})
	if a, b := leader.Count("orders.search"), follower.Count("orders.search"); a+b != 0 {
		t.Errorf("the nodes count %d and %d letters", a, b)
	}
}
