package postgres

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// storeIn returns a store with a client of its own.
func storeIn(t *testing.T, db *devstack.Database, view *views.View) *Store {
	t.Helper()
	c, err := NewClient(Config{URL: db.URL(), ApplicationName: "node's views"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c.Store(view)
}

func TestFences(t *testing.T) {
	sinktest.RunFences(t, func(t *testing.T, view *views.View) func() sinktest.Sink {
		db := devstack.Postgres(t)
		return func() sinktest.Sink {
			s := storeIn(t, db, view)
			return sinktest.Sink{Store: s, Read: func(t *testing.T, id string) (string, bool) {
				doc, err := s.Documents().Get(t.Context(), id)
				if err != nil && !errors.Is(err, query.ErrNotFound) {
					t.Fatal(err)
				}
				return string(doc.Body), err == nil
			}}
		}
	})
}

func fenced(t *testing.T, s *Store, term uint64) *Store {
	t.Helper()
	s.UseTerm(term)
	if err := s.Fence(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

// A write that has compared its term may still commit, so Fence must not return before that.
func TestFenceWaitsForOpenWrite(t *testing.T) {
	t.Parallel()
	db, view, ctx := devstack.Postgres(t), sinktest.View(t), t.Context()
	old, now := fenced(t, storeIn(t, db, view), 1), storeIn(t, db, view)
	g, err := old.Create(ctx, sink.Info{Number: 1})
	if err != nil {
		t.Fatal(err)
	}
	l, err := old.client.pool.acquire(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err = l.Exec(ctx, `BEGIN; UPDATE `+old.client.table(writersTable)+` SET writes = writes + 1 WHERE slot = 0`+slotHasTerm(g.(*generation).Term)); err == nil {
		now.UseTerm(2)
		if err := now.Fence(ctx); !errors.Is(err, sink.ErrBlocked) || !strings.Contains(err.Error(), "application node's views") {
			t.Errorf("Fence during a write: %v", err)
		}
	}
	if err := l.end(ctx, err); err != nil {
		t.Fatal(err)
	}
	fenced(t, now, 2)
}

func TestFenceAfterLostTerms(t *testing.T) {
	t.Parallel()
	db, ctx := devstack.Postgres(t), t.Context()
	s := storeIn(t, db, sinktest.View(t))
	for name, damage := range map[string]string{
		"copy from before the cluster": `DROP TABLE lanternist_views._terms; ALTER TABLE lanternist_views._writers DROP term`,
		"copy with an older term":      `UPDATE lanternist_views._terms SET term = 1; UPDATE lanternist_views._writers SET term = 1`,
		"no schema":                    `DROP SCHEMA lanternist_views CASCADE`,
	} {
		g, err := fenced(t, s, 2).Create(ctx, sink.Info{Number: 1})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		db.Exec(damage)
		if _, err := g.Write(ctx, 1, []views.Document{sinktest.Order(1, "7", "")}); !errors.Is(err, sink.ErrLost) {
			t.Errorf("%s: write: %v", name, err)
		}
		if err := s.Promote(ctx, 1); !errors.Is(err, sink.ErrLost) {
			t.Errorf("%s: promote: %v", name, err)
		}
	}
	fenced(t, s, 2)
	db.Exec(`UPDATE lanternist_views._terms SET format = 2`)
	if err := s.Fence(ctx); sink.Class(err) != sink.Fatal || !strings.Contains(err.Error(), "format 2") {
		t.Errorf("newer format: %v", err)
	}
	if err := errors.Join(s.client.Drop(ctx, s.view), s.client.DropSchema(ctx)); err != nil {
		t.Error(err)
	}
}
