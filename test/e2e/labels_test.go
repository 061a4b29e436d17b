package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

const (
	labeledTables = `CREATE TYPE level AS ENUM ('low', 'high');
		CREATE TABLE items (id int PRIMARY KEY, title text); INSERT INTO items VALUES (1, 'x');
		CREATE TABLE notes (id int PRIMARY KEY, item_id int, level level, word text);
		INSERT INTO notes VALUES (1, 1, 'high', 'a'), (2, 1, 'low', 'B')`
	labeledView = `view: v
from: items
fields:
  title: {hidden: true}
  levels: {many: notes, on: {item_id: id}, order_by: level, value: level}
  words: {many: notes, on: {item_id: id}, order_by: word, value: word, where: row.word != null}
postgres:
`
)

func TestOrdersFollowLabelsAndCollations(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	for _, mode := range []string{"evolve", "follow"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			f := startFollowing(t, mode, labeledTables, labeledView, "public.items", "public.notes")
			migrate := func(migration, change, want string) {
				t.Helper()
				f.database.Exec(migration)
				f.firstAnswers(f.commitWithToken(change), 200, want, "v/1")
			}
			const touch = "UPDATE items SET title = title"
			migrate("SELECT", touch, `["low","high"],"words":["B","a"]`)
			migrate("ALTER TYPE level ADD VALUE 'normal' BEFORE 'high'", "INSERT INTO notes VALUES (3, 1, 'normal')", `["low","normal","high"]`)
			migrate("ALTER TYPE level RENAME VALUE 'low' TO 'some'", touch, `["some","normal","high"]`)
			f.restart("ALTER TYPE level ADD VALUE 'none' BEFORE 'some'", "INSERT INTO notes VALUES (4, 1, 'none')")
			f.d.ready()
			migrate(`ALTER TABLE items ALTER title TYPE text COLLATE "und-x-icu"`, touch, `["none","some","normal","high"]`)
			f.want(t, 0, "public.notes version 1 (definition 2)", "schemas", "show", "notes")
			f.wantGeneration(1)
			migrate(`ALTER TABLE notes ALTER word TYPE text COLLATE "und-x-icu"`, touch, `"words":["a","B"]`)
			f.wantGeneration(2)
			f.want(t, 0, "", "verify", "v", "--against", "source")
			f.d.stop()
		})
	}
}
