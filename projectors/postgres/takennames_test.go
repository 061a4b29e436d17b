package postgres

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
)

func TestUsersTableIsNotDropped(t *testing.T) {
	db := devstack.Postgres(t)
	s := storeIn(t, db, sinktest.View(t))
	table := s.client.table(tableName(s.view, 2024))
	db.Exec("CREATE SCHEMA "+s.client.Schema(), "CREATE TABLE "+table+" AS SELECT 'theirs' AS name")
	if _, err := s.Create(t.Context(), sink.Info{Number: 1}); !errors.Is(err, sink.ErrNameTaken) {
		t.Errorf("create: %v", err)
	}
	if err := s.Drop(t.Context()); err != nil {
		t.Error(err)
	}
	if got := ask(t, s.client.pool, "SELECT name FROM "+table); got != "theirs" {
		t.Errorf("the table has %q", got)
	}
}
