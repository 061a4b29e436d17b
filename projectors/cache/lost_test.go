package cache

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// wantLost checks that reads and writes notice that Redis has lost data. Writes come last: each of the
// operations has to notice on its own.
func wantLost(t *testing.T, s *Store, g *generation) {
	t.Helper()
	lost := map[string]func() error{
		"get":             func() error { _, _, err := s.Get(t.Context(), "1"); return err },
		"look up":         func() error { _, err := s.Lookup(t.Context(), byCustomer, "7", "", 10); return err },
		"checkpoint":      func() error { _, _, err := g.Checkpoint(t.Context()); return err },
		"save checkpoint": func() error { return g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 99}) },
		"ids":             func() error { return g.IDs(t.Context(), func(string) error { return nil }) },
		"write": func() error {
			_, err := g.Write(t.Context(), 2, []views.Document{order("1", "7", "", "2")})
			return err
		},
	}
	for _, name := range []string{"get", "look up", "checkpoint", "save checkpoint", "ids", "write"} {
		g = s.opened(sink.Info{Number: g.number}, g.record, g.Writes.seen.Load()) // a session that has not noticed
		want := sink.ErrLost
		if name == "get" || name == "look up" {
			want = query.ErrUnavailable
		}
		if err := lost[name](); !errors.Is(err, want) || sink.Class(err) != sink.Transient {
			t.Errorf("%s: %v", name, err)
		}
	}
	if g.Err() == nil {
		t.Error("the generation does not remember that it lost data")
	}
}

func TestEmptied(t *testing.T) {
	c := testClient(t, nil)
	s, g := liveStore(t, c, orders)
	mustWrite(t, g, 2, order("1", "7", "", "2"))
	wantDocument(t, s, "1", "2 @2")
	restore(t, c, nil)
	wantLost(t, s, g)
	if infos, err := s.Generations(t.Context()); err != nil || len(infos) != 0 {
		t.Fatalf("generations of an empty Redis: %v, %v", infos, err)
	}
	// The same number is used again, because nothing records that it was used before.
	s, again := liveStore(t, c, orders)
	mustWrite(t, again, 2, order("1", "7", "", "2"))
	wantDocument(t, s, "1", "2 @2")
	if _, err := g.Write(t.Context(), 9, []views.Document{gone("1")}); !errors.Is(err, sink.ErrLost) {
		t.Errorf("the old generation may write into the new one: %v", err)
	}
	wantDocument(t, s, "1", "2 @2")
}

// TestOlderCopy simulates a fail-over to a replica that had fallen behind, or a restart from an older file.
func TestOlderCopy(t *testing.T) {
	c := testClient(t, nil)
	s, g := liveStore(t, c, orders)
	mustWrite(t, g, 1, order("1", "7", "", "1"))
	must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 1}))
	older := dump(t, c)
	mustWrite(t, g, 2, order("1", "7", "", "2"), order("2", "7", "", "2"))
	must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 2}))
	wantDocument(t, s, "2", "2 @2")
	restore(t, c, older)
	wantLost(t, s, g)

	reopened, err := s.Open(t.Context(), 1)
	must(t, err)
	cp, ok, err := reopened.Checkpoint(t.Context())
	if err != nil || !ok || cp.Offset != 1 {
		t.Fatalf("checkpoint of the older copy: %+v, %v, %v", cp, ok, err)
	}
	// What was lost must be there again before a read is answered.
	if _, _, err := s.Get(t.Context(), "2"); !errors.Is(err, query.ErrUnavailable) {
		t.Fatalf("get while catching up: %v", err)
	}
	mustWrite(t, reopened, 2, order("1", "7", "", "2"), order("2", "7", "", "2"))
	if _, _, err := s.Get(t.Context(), "2"); !errors.Is(err, query.ErrUnavailable) {
		t.Fatalf("get before the checkpoint is back: %v", err)
	}
	must(t, reopened.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 2}))
	wantDocument(t, s, "2", "2 @2")
	wantLookup(t, s, byCustomer, "7", "1", "2")
}

// TestOlderCopyTwice loses data again while it is still catching up.
func TestOlderCopyTwice(t *testing.T) {
	c := testClient(t, nil)
	s, g := liveStore(t, c, orders)
	older := dump(t, c)
	mustWrite(t, g, 5, order("1", "7", "", "5"))
	restore(t, c, older)
	for range 2 {
		reopened, err := s.Open(t.Context(), 1)
		must(t, err)
		must(t, reopened.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 4}))
		if _, _, err := s.Get(t.Context(), "1"); !errors.Is(err, query.ErrUnavailable) {
			t.Fatalf("get while catching up: %v", err)
		}
	}
}

// TestRepeatedAfterAFailOver repeats writes on a server that has taken over and has lost some, as the client does by
// itself if the first server does not answer. The repeated writes raise the count above its value before the loss.
func TestRepeatedAfterAFailOver(t *testing.T) {
	c := testClient(t, nil)
	_, g := liveStore(t, c, orders)
	older, before := dump(t, c), g.Writes.seen.Load()
	for n := range 3 {
		mustWrite(t, g, 5, order(fmt.Sprint(n), "7", "", "5"))
	}
	restore(t, c, older)
	var calls []call
	for n := range 8 {
		calls = append(calls, g.call(6, before, []views.Document{order(fmt.Sprint("more", n), "7", "", "6")}))
	}
	if err := g.send(t.Context(), before, calls); !errors.Is(err, sink.ErrLost) {
		t.Errorf("send: %v", err)
	}
}

// TestRefilledAndLost loses documents that only readers had written, for events that the checkpoint covers. So reads
// need not wait.
func TestRefilledAndLost(t *testing.T) {
	c := testClient(t, nil)
	s, g := liveStore(t, c, orders)
	mustWrite(t, g, 5, order("1", "7", "", "5"))
	must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 5}))
	older := dump(t, c)
	mustWrite(t, g, 5, order("1", "7", "", "5"))
	restore(t, c, older)
	reopened, err := s.Open(t.Context(), 1)
	must(t, err)
	if _, ok, err := reopened.Checkpoint(t.Context()); !ok || err != nil {
		t.Fatal(ok, err)
	}
	wantDocument(t, s, "1", "5 @5")
}

func TestOpenAgainWithoutLoss(t *testing.T) {
	s, g := liveStore(t, testClient(t, nil), orders)
	mustWrite(t, g, 5, order("1", "7", "", "5"))
	_, err := s.Open(t.Context(), 1)
	must(t, err)
	wantDocument(t, s, "1", "5 @5")
}

// TestOpenAgainDuringARead opens a generation between the two steps of a read, as a node does when a view returns to it.
func TestOpenAgainDuringARead(t *testing.T) {
	s, g := liveStore(t, testClient(t, nil), orders)
	mustWrite(t, g, 5, order("1", "7", "", "5"))
	p, err := s.pointer(t.Context(), false)
	must(t, err)
	trust := s.lossCheck(t.Context(), p)
	values, err := s.readKeys(t.Context(), p.keys.writes)
	must(t, err)
	_, err = s.Open(t.Context(), 1)
	must(t, err)
	if err := trust.check(values[0], nil); err != nil {
		t.Errorf("the read ends with %v", err)
	}
}

// TestRestart stops a server that keeps nothing, and starts it again.
func TestRestart(t *testing.T) {
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{}})
	c := clientOf(t, stack.Redis(), "", nil)
	s, g := liveStore(t, c, orders)
	mustWrite(t, g, 2, order("1", "7", "", "2"))
	must(t, c.Check(t.Context()))

	must(t, commandsOf(c).FlushAll(t.Context()).Err())
	wantLost(t, s, g)
	s, g = liveStore(t, c, orders)
	mustWrite(t, g, 2, order("1", "7", "", "2"))

	must(t, stack.KillRedis())
	if _, _, err := s.Get(t.Context(), "1"); err == nil || sink.Class(err) != sink.Transient {
		t.Errorf("get without a server: %v", err)
	}
	if _, err := g.Write(t.Context(), 3, []views.Document{order("1", "7", "", "3")}); err == nil || errors.Is(err, sink.ErrLost) {
		t.Errorf("write without a server: %v", err)
	}
	must(t, stack.StartRedis(t.Context()))
	devstack.Eventually(t, time.Minute, ping(c))
	wantLost(t, s, g)
}

func TestEvictionIsRefused(t *testing.T) {
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{}})
	c := clientOf(t, stack.Redis(), "", nil)
	for policy, want := range map[string]bool{"noeviction": true, "volatile-lru": true, "allkeys-lru": false, "allkeys-random": false} {
		must(t, commandsOf(c).ConfigSet(t.Context(), "maxmemory", "100mb").Err())
		must(t, commandsOf(c).ConfigSet(t.Context(), "maxmemory-policy", policy).Err())
		err := c.Check(t.Context())
		if (err == nil) != want || (err != nil && sink.Class(err) != sink.Fatal) {
			t.Errorf("%s: %v", policy, err)
		}
		_, err = c.Store(orders).Create(t.Context(), sink.Info{Number: 1})
		if (err == nil) != want {
			t.Errorf("create with %s: %v", policy, err)
		}
	}
	must(t, commandsOf(c).ConfigSet(t.Context(), "maxmemory", "0").Err())
	must(t, c.Check(t.Context()))
}

// The process has written nothing itself, but its watermark rests on the checkpoint that it has read.
func TestWritesOfAnEarlierProcessAreLost(t *testing.T) {
	c := testClient(t, nil)
	_, g := liveStore(t, c, orders)
	mustWrite(t, g, 1, order("1", "7", "", "1"))
	older := dump(t, c)
	mustWrite(t, g, 2, order("1", "7", "", "2"))
	must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 2}))
	s := c.Store(orders)
	for range 2 {
		opened, err := s.Open(t.Context(), 1)
		must(t, err)
		_, _, err = opened.Checkpoint(t.Context())
		must(t, err)
		restore(t, c, older)
	}
	if _, _, err := s.Get(t.Context(), "1"); !errors.Is(err, query.ErrUnavailable) {
		t.Errorf("read: %v", err)
	}
	if _, _, err := s.Get(query.Leniently(t.Context()), "1"); err != nil {
		t.Errorf("lenient read: %v", err)
	}
}
