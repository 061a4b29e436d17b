package postgres

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func ownsAll(sink.Info) error { return nil }

// relabeled gives the generation another definition, as a runner does.
func (l liveTable) relabeled(view *views.View) liveTable {
	l.t.Helper()
	next := l.Redefined(view)
	if !next.Fits(l.Store) {
		l.t.Fatalf("a rebuild is needed for %s", view.Source())
	}
	succeeds(l.t, next.Relabel(l.t.Context(), l.Store, sink.Info{Number: 1, Hash: view.Hash()}))
	return liveTable{l.t, next}
}

// definitions returns the indexes of a table, without their names.
func (l liveTable) definitions(table string) string {
	return ask(l.t, l.client.pool, `SELECT indisvalid || substring(pg_get_indexdef(indexrelid) FROM ' USING .*') FROM pg_index
		WHERE indrelid = $1::text::regclass AND pg_get_indexdef(indexrelid) !~ '_words' ORDER BY 1`, l.client.table(table))
}

// wantIndexesOfRebuild compares the indexes with those of a new generation.
func (l liveTable) wantIndexesOfRebuild() {
	l.t.Helper()
	_, err := l.Create(l.t.Context(), sink.Info{Number: 2})
	succeeds(l.t, err)
	if got, want := l.definitions("_t_1"), l.definitions("_t_2"); got != want || len(l.Warnings()) > 0 {
		l.t.Errorf("got\n%s\nwant\n%s\nwarnings: %q", got, want, l.Warnings())
	}
}

func indexedView(t *testing.T, indexes string) *views.View {
	return tableView(t, "id integer, order integer, name text, tags text[], attrs hstore, day date",
		"fields: [order, name, tags, attrs, day]\npostgres: {indexes: ["+indexes+"]}")
}

func TestIndexesChangeInPlace(t *testing.T) {
	db, long := devstack.Postgres(t), incompressible(4000)
	l := liveIn(t, db, indexedView(t, ""), `{"name":"0","tags":["a"]}`, `{"name":"`+long+`"}`, `{"tags":["a","`+long+`"]}`)
	pooled := testClient(t, func(cfg *Config) { cfg.URL = devstack.PgBouncer(t, db.URL(), "transaction") })
	l.Store = pooled.Store(indexedView(t, ""))
	const written = `SELECT xmin::text FROM lanternist_views._t_1 WHERE _id = '1'`
	before := ask(t, pooled.pool, written)
	for _, indexes := range []string{"order", "", "name, order", "tags, attrs, [order, name]", "tags"} {
		l = l.relabeled(indexedView(t, indexes))
		succeeds(t, l.KeepIndexes(t.Context(), ownsAll))
		l.wantIndexesOfRebuild()
		l.want(map[string]string{"sort=name": "1 2 3", "filter=tags:a": "1 3"})
		r, err := l.liveRecord(t.Context())
		succeeds(t, err)
		if create, drop, err := pooled.indexChanges(t.Context(), r); err != nil || len(create)+len(drop) > 0 {
			t.Errorf("after %s: %q, %q, %v", indexes, create, drop, err)
		}
		if got := ask(t, pooled.pool, `SELECT collation for (name) FROM lanternist_views.t LIMIT 1`); got != collationDefault {
			t.Errorf("with %s, the SQL view has the collation %s", indexes, got)
		}
	}
	if marked := ask(t, pooled.pool, `SELECT _id FROM lanternist_views._t_1 WHERE _long`); marked != "3" || ask(t, pooled.pool, written) != before {
		t.Errorf("other rows were written; marked: %q", marked)
	}
}

func TestInterruptedIndexIsBuiltAgain(t *testing.T) {
	db := devstack.Postgres(t)
	l := liveIn(t, db, indexedView(t, ""), `{"name":"0"}`)
	g, err := l.Open(t.Context(), 1)
	succeeds(t, err)
	older := connected(t, db)
	_, err = older.Exec(t.Context(), `BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1`)
	succeeds(t, err)
	await := func(phase string) {
		devstack.Eventually(t, time.Minute, func() error {
			if got := ask(t, l.client.pool, `SELECT phase FROM pg_stat_progress_create_index WHERE datname = current_database()`); got != phase {
				return errors.New("phase: " + got)
			}
			return nil
		})
	}
	l = l.relabeled(indexedView(t, "name"))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- l.KeepIndexes(ctx, ownsAll) }()
	await("waiting for old snapshots")
	write := func(id string) {
		_, err := g.Write(t.Context(), 2, []views.Document{{ID: id, Body: []byte(`{"name":"` + incompressible(4000) + `"}`)}})
		succeeds(t, err)
	}
	write("2")
	l.want(map[string]string{"sort=-name": "2 1"})
	if err := storeIn(t, db, indexedView(t, "name")).KeepIndexes(ctx, ownsAll); err == nil || len(l.Warnings()) != 1 {
		t.Errorf("second process: %v; warnings: %q", err, l.Warnings())
	}
	cancel()
	<-done
	await("")
	if !strings.Contains(l.definitions("_t_1"), "false") {
		t.Fatal("no index is invalid")
	}
	succeeds(t, older.Close(t.Context()))
	succeeds(t, l.KeepIndexes(t.Context(), ownsAll))
	write("3")
	l.wantIndexesOfRebuild()
	l.want(map[string]string{"sort=-name": "3 2 1"})
}

func TestFencedStoreChangesNoIndex(t *testing.T) {
	db := devstack.Postgres(t)
	l := liveIn(t, db, indexedView(t, "order")).relabeled(indexedView(t, ""))
	fenced(t, l.Store, 1)
	fenced(t, storeIn(t, db, indexedView(t, "order")), 2)
	before := l.definitions("_t_1")
	if err := l.KeepIndexes(t.Context(), ownsAll); !errors.Is(err, journal.ErrFenced) || l.definitions("_t_1") != before {
		t.Errorf("error %v, indexes:\n%s", err, l.definitions("_t_1"))
	}
}
