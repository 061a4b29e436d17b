package e2e

import (
	"bytes"
	"crypto/rand"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/filescan"
	"github.com/lanternist/lanternist/test/testplan"
)

// filesWith returns the files under a folder that contain a text.
func filesWith(t *testing.T, dir, text string) []string {
	t.Helper()
	return filescan.Find(t, dir, func(data []byte) bool { return bytes.Contains(data, []byte(text)) })
}

// A captured column is excluded, renamed while the daemon is stopped, and captured again.
func TestExcludeColumns(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	w := newWard(t, options{})
	before, after := rand.Text(), rand.Text()
	w.database.Exec(`ALTER TABLE parcels ADD pin text`, `UPDATE parcels SET pin = '`+before+`' WHERE id = 1`)
	w.setInSource("reviewed_columns: [public.parcels.pin]")
	w.begin()

	w.setInSource("exclude_columns: [public.parcels.pim]")
	w.want(t, 2, `did you mean "pin"?`, "check")
	w.edit("parcels.pim", "parcels.pin")
	w.want(t, 0, "Next: lanternist apply", "check")
	w.edit("exclude_columns: [public.parcels.pin", "exclude_columns: [public.parcels.pim")
	w.want(t, 2, "matches no column", "apply")
	w.d.stop()
	if len(filesWith(t, w.data("mirror"), before)) == 0 {
		t.Fatal("a captured value is not found in the mirror's files")
	}
	w.d = w.start()
	if exit := w.d.exit(readyWithin); exit != 2 {
		t.Errorf("with a misspelled column, the daemon exits with %d", exit)
	}
	w.says("run", w.d.Log(), "public.parcels.pim matches no column")

	w.edit("parcels.pim", "parcels.pin")
	w.put("pins", "view: pins\nfrom: public.parcels\nfields: {id: , code: {column: pin}}\ncache: {}\n")
	w.want(t, 2, `column "pin" of public.parcels is in source.exclude_columns`, "check")
	w.drop("pins")
	w.database.Exec(`UPDATE parcels SET pin = '` + after + `', state = 'locked' WHERE id = 2`)
	w.d = w.start()
	w.d.ready()
	w.right()
	w.says("run", w.d.Log(), "without excluded columns", "earlier values remain in the journal")
	w.d.stop()

	w.database.Exec(`ALTER TABLE parcels RENAME pin TO code`, `UPDATE parcels SET code = '`+after+`', state = 'open' WHERE id = 3`)
	w.d = w.start()
	w.d.ready()
	w.right()
	w.says("run", w.d.Log(), "is now public.parcels.code, and stays excluded")
	w.want(t, 0, "is now public.parcels.code, and stays excluded", "check")
	w.d.stop()
	_, events, _ := w.run("journal", "dump", "--events", "--json")
	if !strings.Contains(events, `"open"`) || strings.Contains(events+w.d.Log(), after) {
		t.Errorf("the events have the excluded value, or lack the change:\n%s", tail(events, 5))
	}
	if files := append(filesWith(t, w.data("mirror"), before), filesWith(t, w.dir, after)...); len(files) > 0 {
		t.Errorf("an excluded value is in %v", files)
	}

	w.edit("  exclude_columns: [public.parcels.pin]\n", "")
	w.put("codes", "view: codes\nfrom: public.parcels\nfields: {id: , code: }\ncache: {}\n")
	w.d = w.start()
	w.d.ready()
	devstack.Eventually(t, readyWithin, func() error { return w.shows("/v1/views/codes/1", before) })
}
