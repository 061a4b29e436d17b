package history_test

import (
	"testing"

	"github.com/lanternist/lanternist/asof"
	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/mirror"
)

func TestMomentsAroundADoubt(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE notes (id int PRIMARY KEY, body text)")
	w := follow(t, db, "view: note\nfrom: notes\nfields: [body]\nsearch: {}", "public.notes")
	before := w.do("INSERT INTO notes VALUES (1, 'before')")
	inside := w.do("UPDATE notes SET body = 'inside'")
	after := w.do("UPDATE notes SET body = 'after'")
	w.at("1", after) // the stream is idle from here on
	batch := w.mirror.Begin()
	batch.Note(mirror.DoubtNote{Tables: w.view.Tables(), Open: true, Why: "rewritten", Columns: []int16{2}, Right: before.LSN})
	batch.Note(mirror.DoubtNote{Tables: w.view.Tables(), Differed: true})
	check(t, batch.Commit(w.mirror.Position(), after.LSN, true))

	if got := w.at("1", before) + w.at("1", w.now()); got != `{"body":"before"}{"body":"after"}` {
		t.Errorf("around the doubt: %s", got)
	}
	w.refuses("1", inside, asof.ErrUnavailable, "public.notes may have changed without events", "up to "+before.String())
	w.view = w.compile("view: other\nfrom: notes\nfields: [id]\nsearch: {}")
	if got := w.at("1", inside); got != `{"id":1}` {
		t.Errorf("a view without the column: %s", got)
	}
}
