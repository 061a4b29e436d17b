package e2e

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// A migration after the checks of a first start makes it fail when its slot exists.
func TestFailedFirstStartNamesItsSlot(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	database := devstack.Postgres(t)
	database.Exec("CREATE TABLE notes (id int PRIMARY KEY, rank int)")
	s := &pausable{binary: harness.Binary(t), holds: t.TempDir(), installation: install(t, options{
		database: database, tables: []string{"public.notes"},
		views: map[string][]byte{"note": []byte("view: note\nfrom: notes\nwhere: row.rank > 1\nfields: [rank]\ncache: {}\n")},
	})}
	s.hold("start", "published")
	d := s.start()
	s.held("start", "published")
	database.Exec("ALTER TABLE notes ALTER rank TYPE text")
	s.release("start", "published")
	first := d.exit(readyWithin)
	second, _, stderr := s.run("run")
	if first != 2 || second != 2 {
		t.Errorf("the starts exit with %d and %d", first, second)
	}
	for _, output := range []string{d.Log(), stderr} {
		if !strings.Contains(output, "replication slot "+s.slot) || !strings.Contains(output, "lanternist remove --config") {
			t.Errorf("the slot or the command is not named:\n%s", output)
		}
	}
	s.want(t, 0, "", "remove", "--yes")
	s.awaitQuery("SELECT count(*) = 0 FROM pg_replication_slots WHERE database = current_database()")
}
