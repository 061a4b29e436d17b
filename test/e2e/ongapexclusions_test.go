package e2e

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func startWithSecret(t *testing.T) restorable {
	return startRestorable(t, "ALTER TABLE items ADD secret text DEFAULT 'hash' || 1", "", []string{"public.*"},
		"exclude_columns: [public.items.secret if exists]")
}

// wantNoSecret changes the item, and searches all events.
func (r restorable) wantNoSecret() {
	r.t.Helper()
	r.database.Exec("UPDATE items SET name = 'desk'")
	r.shows("1", "desk")
	if text := r.allTexts("/v1/events"); strings.Contains(text, "hash1") {
		r.t.Errorf("an excluded value is stored: %.2000s", text)
	}
}

func TestExclusionOutlastsADump(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	r := startWithSecret(t)
	r.restart("CREATE TABLE backup (LIKE items INCLUDING ALL); ALTER TABLE items RENAME secret TO legacy")
	r.wantNoSecret()
	r.moveByDump()
	r.database.Exec("INSERT INTO backup SELECT * FROM items")
	r.wantNoSecret()
	r.moveByDump("ALTER TABLE items RENAME legacy TO unseen")
	r.wantNoSecret()
}

func TestExcludedColumnIsNotTakenForItsSuccessor(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	r := startWithSecret(t)
	r.put("v", "view: v\nfrom: items\nfields: {name: , note: }\ncache: {}\n")
	r.restart("ALTER TABLE items RENAME secret TO note", "UPDATE items SET name = 'sofa'",
		"ALTER TABLE items DROP note, ADD note text; INSERT INTO items VALUES (2, 'bed', 'in doubt')",
		"INSERT INTO items VALUES (3, 'rug', 'certain')")
	r.wantNoSecret()
	r.shows("2", "in doubt")
	devstack.Eventually(t, reachWithin, func() error { return r.installation.shows("/v1/events", "certain") })
}
