package history_test

import (
	"testing"

	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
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

func TestChangesEndAtADoubt(t *testing.T) {
	for name, c := range map[string]struct {
		moved map[string]int16
		all   int // the changes for a reader without restrictions
	}{"rewritten": {nil, 3}, "replaced": {map[string]int16{"audience": 9}, 1}} {
		t.Run(name, func(t *testing.T) {
			db := devstack.Postgres(t)
			db.Exec("CREATE TABLE files (id int PRIMARY KEY, body text, audience text)")
			w := follow(t, db, "view: file\nfrom: files\nfields: [body, audience]\nsearch: {}", "public.files")
			right := w.do("INSERT INTO files VALUES (1, 'for the board only', 'public')")
			ended := w.do("UPDATE files SET body = 'news'")
			w.at("1", ended) // the stream is idle from here on
			batch := w.mirror.Begin()
			batch.Note(mirror.DoubtNote{Tables: w.view.Tables(), Open: true, Why: name, Columns: []int16{3}, Right: right.LSN, Moved: c.moved})
			batch.Note(mirror.DoubtNote{Tables: w.view.Tables(), Differed: true})
			check(t, batch.Commit(w.mirror.Position(), ended.LSN, true))
			w.at("1", w.do("UPDATE files SET body = 'more news'"))

			guest := w.Restricted(func(body []byte) []byte { return body })
			for reader, want := range map[*history.Service]int{w.Service: c.all, guest: 1} {
				page, err := reader.Changes(t.Context(), w.view, "1", history.Range{Limit: 10})
				check(t, err)
				if len(page.Changes) != want || page.End == "" || page.EndSummary == "" {
					t.Errorf("restricted %t: %s, then %q; want %d changes", reader == guest, outline(page), page.End, want)
				}
			}
		})
	}
}
