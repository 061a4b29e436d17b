package cdc_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestSetupRestoresAColumnList(t *testing.T) {
	const cascade = `ALTER TABLE users DROP nick CASCADE`
	for _, c := range []struct {
		name, migration, want string
		inferred              bool // the memory begins with a stored definition, as after an upgrade
		list                  string
	}{
		{name: "cascade", list: "(id, nick, bio)", migration: cascade, want: "id,bio"},
		{name: "cascade and rename", list: "(id, nick, bio)", migration: cascade + `; ALTER TABLE users RENAME bio TO about`, want: "id,about"},
		{name: "publication dropped", list: "(id, nick, bio)", migration: `DROP PUBLICATION lanternist`, want: "id,nick,bio"},
		{name: "table created again", list: "(id, nick, bio)", migration: `DROP TABLE users; CREATE TABLE users (password text, id int PRIMARY KEY, bio text)`, want: "id,bio"},
		{name: "list removed by a person", list: "(id, nick, bio)", migration: `ALTER PUBLICATION lanternist SET TABLE users`, want: "id,nick,password,bio"},
		{name: "inferred", list: "(id, nick, bio)", inferred: true, migration: cascade, want: "id,bio"},
		{name: "none inferred", inferred: true, migration: `ALTER PUBLICATION lanternist DROP TABLE users; ALTER TABLE users ADD age int`, want: "id,nick,password,bio,age"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := newSource(t, devstack.Postgres(t), users, `ALTER TABLE users ADD old int; ALTER TABLE users DROP old`, `CREATE PUBLICATION lanternist FOR TABLE users `+c.list)
			s.cfg.Columns = &cdc.ColumnMemory{}
			before := s.captured()
			if c.inferred {
				s.cfg.Columns = &cdc.ColumnMemory{}
				if err := s.cfg.Columns.InferLists(t.Context(), before); err != nil {
					t.Fatal(err)
				}
			}
			s.Exec(c.migration)
			s.restart()
			var names []string
			for _, column := range s.captured()[0].Columns {
				names = append(names, column.Name)
			}
			s.setup()
			var published string
			if err := s.conn.QueryRow(t.Context(), `SELECT array_to_string(attnames, ',') FROM pg_publication_tables`).Scan(&published); err != nil {
				t.Fatal(err)
			}
			if captured := strings.Join(names, ","); published != c.want || captured != c.want {
				t.Errorf("captured %s, published %s, want %s", captured, published, c.want)
			}
		})
	}
}
