package postgres

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
)

// A subscriber of all tables stops if a new table is published that it does not have.
func TestNothingIsCreatedUnderAPublicationOfAllTables(t *testing.T) {
	for _, publication := range []string{"FOR ALL TABLES", "FOR TABLES IN SCHEMA lanternist_views"} {
		db := devstack.Postgres(t)
		db.Exec("CREATE SCHEMA lanternist_views", "CREATE PUBLICATION theirs "+publication)
		c := testClient(t, func(cfg *Config) { cfg.URL = db.URL() })
		_, err := c.Store(sinktest.Shop(t)).Create(t.Context(), sink.Info{Number: 1})
		for _, err := range []error{err, c.Check(t.Context())} {
			if sink.Class(err) != sink.Fatal || !strings.Contains(err.Error(), "its subscribers would stop") {
				t.Errorf("%s: %v", publication, err)
			}
		}
		db.Exec("DROP PUBLICATION theirs")
		if err := c.Check(t.Context()); err != nil {
			t.Error(err)
		}
	}
}

func TestCheckOfRights(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("CREATE ROLE "+db.Name()+"_views LOGIN PASSWORD 'p'", "REVOKE CREATE ON DATABASE "+db.Name()+" FROM PUBLIC")
	t.Cleanup(func() { db.Exec("DROP OWNED BY "+db.Name()+"_views", "DROP ROLE "+db.Name()+"_views") })
	settings, err := pgx.ParseConfig(db.URL())
	if err != nil {
		t.Fatal(err)
	}
	url := strings.Replace(db.URL(), settings.User+":"+settings.Password+"@", db.Name()+"_views:p@", 1)
	c := testClient(t, func(cfg *Config) { cfg.URL = url })
	for _, state := range []string{"SELECT 'no schema'", "DROP SCHEMA lanternist_views; CREATE SCHEMA lanternist_views"} {
		db.Exec(state)
		err := c.Check(t.Context())
		if sink.Class(err) != sink.Fatal {
			t.Fatalf("after %s: %v", state, err)
		}
		db.Exec(sink.Hint(err), sink.Hint(err))
		if err := c.Check(t.Context()); err != nil {
			t.Errorf("after %s and the fix: %v", state, err)
		}
	}
}

// A view names the indexes that it needs. Long values do not fit into them, and are found by a scan of the documents.
func TestOwnIndexes(t *testing.T) {
	c := testClient(t, nil)
	s := c.Store(sinktest.Shop(t, "postgres: {indexes: [note, [status, total], items.sku]}"))
	g, err := s.Create(t.Context(), sink.Info{Number: 1})
	if err != nil {
		t.Fatal(err)
	}
	long := `{"id":1,"note":"` + strings.Repeat("long ", 10_000) + `","status":"paid","total":3,"items":[{"sku":"` + strings.Repeat("s", 10_000) + `"}]}`
	if failed, err := g.Write(t.Context(), 1, []views.Document{{ID: "1", Body: []byte(long)}}); err != nil || len(failed) > 0 {
		t.Fatalf("write: %v, %v", failed, err)
	}
	rows, err := c.pool.Query(t.Context(), `SELECT indexdef FROM pg_indexes WHERE schemaname = 'lanternist_views'`)
	if err != nil {
		t.Fatal(err)
	}
	list, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"btree (note, _id)", "btree (status, total, _id)", "gin (items_sku)"} {
		if !strings.Contains(strings.Join(list, "\n"), want) {
			t.Errorf("no index %s in\n%s", want, strings.Join(list, "\n"))
		}
	}
}

// All views of a deployment are created at the same time, and the first of them creates the schema.
func TestManyCreateTheSchema(t *testing.T) {
	db := devstack.Postgres(t)
	var group errgroup.Group
	for range 8 {
		c := testClient(t, func(cfg *Config) { cfg.URL = db.URL() })
		group.Go(func() error { return c.prepareSchema(t.Context()) })
	}
	if err := group.Wait(); err != nil {
		t.Error(err)
	}
}
