package migrations_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestRemove(t *testing.T) {
	db := devstack.Postgres(t)
	conn := db.Conn(t.Context())
	if contents, err := migrations.Stored(t.Context(), conn); contents != nil || err != nil {
		t.Fatalf("contents without a schema: %+v, %v", contents, err)
	}
	if _, err := migrations.Apply(t.Context(), conn); err != nil {
		t.Fatal(err)
	}
	db.Exec(`SELECT lanternist.append('a-1', 0, '[{"type": "opened"}, {"type": "closed"}]')`,
		`INSERT INTO lanternist.outbox (aggregatetype, aggregateid, type) VALUES ('order', '1', 'placed')`)
	if _, err := migrations.SetEventTypes(t.Context(), conn, []string{"opened", "placed"}); err != nil {
		t.Fatal(err)
	}
	contents, err := migrations.Stored(t.Context(), conn)
	if err != nil || contents == nil || *contents != (migrations.Contents{Outbox: 1, Streams: 1, Events: 2}) {
		t.Fatalf("contents: %+v, %v", contents, err)
	}

	// If others have something in the schema, or use it, nothing is dropped.
	for _, other := range []struct{ create, name, drop string }{
		{"CREATE TABLE lanternist.notes (id int)", "notes", "DROP TABLE lanternist.notes"},
		{"CREATE VIEW public.recent AS SELECT * FROM lanternist.events", "recent", "DROP VIEW public.recent"},
	} {
		db.Exec(other.create)
		if err := migrations.Remove(t.Context(), conn); err == nil || !strings.Contains(err.Error(), other.name) {
			t.Errorf("removed beside %s: %v", other.name, err)
		}
		if after, err := migrations.Stored(t.Context(), conn); err != nil || after == nil || *after != *contents {
			t.Errorf("contents after a refusal: %+v, %v", after, err)
		}
		db.Exec(other.drop)
	}

	for range 2 { // the second time there is nothing
		if err := migrations.Remove(t.Context(), conn); err != nil {
			t.Fatal(err)
		}
	}
	if contents, err := migrations.Stored(t.Context(), conn); contents != nil || err != nil {
		t.Errorf("contents after the removal: %+v, %v", contents, err)
	}
}
