package e2e

import (
	"encoding/json"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// TestEmptyTextKey: Elasticsearch accepts no empty document id. So a row whose text key is empty becomes a dead letter
// of its search view, like a row with a long key. Every command for dead letters works with this letter, and deleting
// the row resolves it.
func TestEmptyTextKey(t *testing.T) {
	t.Parallel()
	database := devstack.Postgres(t)
	database.Exec(`CREATE TABLE notes (id text PRIMARY KEY, v int)`, `INSERT INTO notes VALUES ('', 1), ('b', 2)`)
	in := install(t, options{
		database: database, tables: []string{"public.notes"},
		views: map[string][]byte{"notes": []byte("view: notes\nfrom: public.notes\nfields: {id: , v: }\nsearch:\ncache:\n")},
	})
	d := in.start()
	d.ready()
	d.reach()
	letters := func(want int) (list []deadLetter) {
		t.Helper()
		code, stdout, stderr := in.run("deadletters", "list", "--json")
		if err := json.Unmarshal([]byte(stdout), &list); code != 0 || err != nil || len(list) != want {
			t.Fatalf("exit code %d, %v, %d letters, want %d: %s%s", code, err, len(list), want, stdout, stderr)
		}
		return list
	}
	id := letters(1)[0].ID
	in.want(t, 0, `""`, "deadletters", "list")
	in.want(t, 0, `"v": 1`, "deadletters", "show", id)
	in.want(t, 1, "refused again", "deadletters", "redrive", id)
	in.want(t, 0, "1 dead letter discarded", "deadletters", "discard", id)
	letters(0)
	if n, m := len(in.searchDocuments("notes")), len(in.cacheDocuments("notes")); n != 1 || m != 2 {
		t.Errorf("%d documents in Elasticsearch, want 1; %d in Redis, want 2", n, m)
	}

	database.Exec(`UPDATE notes SET v = 3`) // while the view is live
	d.reach()
	letters(1)
	database.Exec(`DELETE FROM notes WHERE id = ''`)
	d.reach()
	letters(0)
	d.stop()
}
