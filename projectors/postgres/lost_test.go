package postgres

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinkcopy"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// After a failover to a server without the last commits, no reader may see an older document than before.
func TestLostWrites(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("needs a server of its own; run without -short")
	}
	server := devstack.PostgresServer(t, servers.PostgresOptions{})
	s := testClient(t, func(cfg *Config) { cfg.URL = server.Database().URL() }).Store(sinktest.View(t))
	first, second := sinktest.Order(1, "7", "first"), sinktest.Order(1, "7", "second")
	g, err := s.Create(t.Context(), sink.Info{Number: 1})
	if err != nil {
		t.Fatal(err)
	}
	write := func(version event.Offset, doc views.Document) error {
		if _, err := g.Write(t.Context(), version, []views.Document{doc}); err != nil {
			return err
		}
		return g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: version})
	}
	if err := errors.Join(write(1, first), s.Promote(t.Context(), 1)); err != nil {
		t.Fatal(err)
	}
	older := server.Copy()
	devstack.Eventually(t, time.Minute, func() error { return write(2, second) }) // the connections have ended
	server.Restore(older, false)

	read := func() error {
		doc, err := s.Documents().Get(t.Context(), "1")
		if err == nil && string(doc.Body) != string(second.Body) {
			t.Fatalf("an older document is shown: %s", doc.Body)
		}
		return err
	}
	devstack.Eventually(t, time.Minute, func() error {
		if err := read(); !errors.Is(err, query.ErrUnavailable) {
			return fmt.Errorf("read: %w", err)
		}
		return nil
	})
	if _, _, err := g.Checkpoint(t.Context()); !errors.Is(err, sink.ErrLost) {
		t.Errorf("checkpoint of a server that has lost documents: %v", err)
	}
	if err := write(3, second); !errors.Is(err, sink.ErrLost) {
		t.Errorf("write to a server that has lost documents: %v", err)
	}
	if g, err = s.Open(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	if cp, ok, err := g.Checkpoint(t.Context()); err != nil || !ok || cp.Offset != 1 {
		t.Errorf("checkpoint: %+v, %t, %v", cp, ok, err)
	}
	if err := read(); !errors.Is(err, query.ErrUnavailable) {
		t.Errorf("read before the lost writes are repeated: %v", err)
	}
	if doc, err := s.Documents().Get(query.Leniently(t.Context()), "1"); err != nil || doc.Version != 1 {
		t.Errorf("lenient read: version %d, %v", doc.Version, err)
	}
	if err := errors.Join(write(3, second), read()); err != nil {
		t.Errorf("after the lost writes are repeated: %v", err)
	}
}

// The number of connections can change between two starts, and a generation that was removed is not lost.
func TestNothingIsLost(t *testing.T) {
	db := devstack.Postgres(t)
	few := testClient(t, func(cfg *Config) { cfg.URL, cfg.Connections = db.URL(), 2 }).Store(sinktest.View(t))
	createdWith(t, few, 1, "0", `{"id":0}`)
	promote(t, few, 1)

	c := testClient(t, func(cfg *Config) { cfg.URL, cfg.Connections = db.URL(), 16 })
	s := c.Store(sinktest.View(t))
	g, err := s.Open(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	var writers errgroup.Group
	for i := range 50 {
		writers.Go(func() error {
			_, err := g.Write(t.Context(), 2, []views.Document{sinktest.Order(i, "7", "note")})
			return err
		})
	}
	if err := writers.Wait(); err != nil {
		t.Fatal(err)
	}
	createdWith(t, s, 2, "0", `{"id":0}`)
	if err := s.Retire(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	if _, _, err := g.Checkpoint(t.Context()); err != nil {
		t.Errorf("checkpoint: %v", err)
	}
	if _, err := s.Documents().Get(t.Context(), "49"); err != nil {
		t.Errorf("read: %v", err)
	}
}

func TestRestores(t *testing.T) {
	sinktest.RunRestores(t, func(t *testing.T, view *views.View) sinktest.Restorable {
		db := devstack.Postgres(t)
		s := storeIn(t, db, view)
		return sinktest.Restorable{
			Store: s, Save: func() func() { return sinkcopy.Postgres(t, db.URL(), s.client.cfg.Schema) },
			Reads: map[string]func(context.Context) ([]byte, error){
				"get": func(ctx context.Context) ([]byte, error) {
					doc, err := s.Documents().Get(ctx, "1")
					return doc.Body, err
				},
				"lookup": sinktest.FirstOfLookup(view, s.Documents().Lookup),
				"search": sinktest.FirstOfSearch(s.Searcher().Search),
			},
		}
	})
}

// Deletions are removed in pieces when they are old enough.
func TestOldDeletions(t *testing.T) {
	c := testClient(t, func(cfg *Config) { cfg.Tombstones = time.Nanosecond })
	g, err := c.Store(sinktest.View(t)).Create(t.Context(), sink.Info{Number: 1})
	if err != nil {
		t.Fatal(err)
	}
	docs := make([]views.Document, forgetMax+1)
	for i := range docs {
		docs[i].ID = fmt.Sprint(i)
	}
	if _, err := g.Write(t.Context(), 1, docs); err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"10001", "1", "0"} {
		if err := g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 2}); err != nil {
			t.Fatal(err)
		}
		if got := ask(t, c.pool, "SELECT count(*)::text FROM lanternist_views._orders_1"); got != want {
			t.Errorf("%s deletions are left after %d checkpoints, want %s", got, i+1, want)
		}
	}
}
