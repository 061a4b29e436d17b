package postgres

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// A lock keeps the searches of one view from ending. Everything else uses another view.
func TestSlowSearchesDelayNoOtherWork(t *testing.T) {
	db := devstack.Postgres(t)
	slow := liveIn(t, db, tableView(t, "id integer, name text", "fields: {name: }\npostgres: {}"), `{"name":"a"}`)
	slow.client.cfg.Timeout = time.Hour
	other := slow.client.Store(sinktest.Shop(t))
	g := createdWith(t, other, 1, "1", `{"id":1}`)
	promote(t, other, 1)
	_, err := db.Conn(t.Context()).Exec(t.Context(), "BEGIN; LOCK "+slow.client.table(tableName("t", 1)))
	succeeds(t, err)

	var searches sync.WaitGroup
	defer searches.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	watcher := db.Conn(t.Context())
	flood := func(caller query.Caller, running int) {
		for range 200 {
			searches.Go(func() {
				if _, err := slow.Searcher().Search(query.WithCaller(ctx, caller), query.Query{}); err == nil {
					t.Error("a search has passed the lock")
				}
			})
		}
		devstack.Eventually(t, time.Minute, func() error {
			var got int
			err := watcher.QueryRow(ctx, `SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'`).Scan(&got)
			if err == nil && got != running {
				return fmt.Errorf("%d searches run, want %d", got, running)
			}
			return err
		})
	}

	flood(query.Caller{Name: "ann", Searches: 2}, 2)
	_, err = other.Searcher().Search(query.WithCaller(ctx, query.Caller{Name: "bob", Searches: 2}), query.Query{})
	succeeds(t, err)

	flood(query.Caller{Name: "key"}, 6)
	_, err = other.Documents().Get(ctx, "1")
	succeeds(t, err)
	failed, err := g.Write(ctx, 9, []views.Document{{ID: "1"}})
	if err != nil || len(failed) > 0 {
		t.Errorf("write: %v, %v", failed, err)
	}
}
