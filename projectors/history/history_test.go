package history_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/test/devstack"
)

const noteView = `
view: note
from: notes
fields: {id: , body: , author: {one: authors, on: {id: author_id}, value: name}}
search: {}
`

// TestLife follows a document through a transaction of many batches, a change of its key, a change of the table and a
// TRUNCATE. It begins before the tables were loaded.
func TestLife(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE authors (id int PRIMARY KEY, name text)", "CREATE TABLE notes (id int PRIMARY KEY, author_id int, body text)",
		"INSERT INTO authors VALUES (1, 'Ada'), (2, 'Bo')", "INSERT INTO notes SELECT i, 1, 'old' FROM generate_series(1, 900) i")
	var before string
	conn := db.Conn(t.Context())
	check(t, conn.QueryRow(t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&before))
	check(t, conn.Close(t.Context()))
	w := follow(t, db, noteView, "public.authors", "public.notes")

	loaded := w.now()
	many := w.do("UPDATE notes SET body = 'many ' || id || repeat('.', 50)")
	moved := w.do("UPDATE notes SET id = 1007, author_id = 2 WHERE id = 7")
	wider := w.do("ALTER TABLE notes ADD COLUMN mood text DEFAULT 'calm'", "UPDATE notes SET body = 'wider' WHERE id = 1007")
	renamed := w.do("BEGIN; UPDATE authors SET name = 'Bo B.' WHERE id = 2; UPDATE notes SET mood = 'glad' WHERE id = 1007; COMMIT")
	gone := w.do("DELETE FROM notes WHERE id = 1007")
	truncated := w.do("TRUNCATE authors")
	end := w.do("INSERT INTO notes VALUES (1007, NULL, 'new')")
	dots := strings.Repeat(".", 50)
	for _, c := range []struct {
		id   string
		at   asof.Moment
		want string
	}{
		{"1007", end, `{"id":1007,"body":"new","author":null}`},
		{"1007", truncated, ""},
		{"1007", gone, ""},
		{"3", end, `{"id":3,"body":"many 3` + dots + `","author":null}`},
		{"3", truncated, `{"id":3,"body":"many 3` + dots + `","author":null}`},
	} {
		if got := w.at(c.id, c.at); got != c.want {
			t.Errorf("note %s as of %s is %s, want %s", c.id, c.at, got, c.want)
		}
	}
	// Nothing is known of authors before the TRUNCATE. That matters only to notes that have an author.
	w.refuses("3", gone, asof.ErrUnavailable, "public.authors was truncated", "lanternist rebuild note --as-of "+gone.String())
	page := w.changes("1007", history.Range{Limit: 9})
	if got := outline(page); got != "notes.created" || !strings.Contains(page.End, "public.authors was truncated") {
		t.Errorf("history of note 1007: %s; %s", got, page.End)
	}
	if !strings.HasPrefix(page.EndSummary, "Older changes are not known") {
		t.Errorf("the summary of %q is %q", page.End, page.EndSummary)
	}

	// Another view of the same tables needs no authors.
	w.view = w.compile("view: bare\nfrom: notes\nfields: {id: , body: }\nsearch: {}\n")
	for _, c := range []struct {
		id   string
		at   asof.Moment
		want string
	}{
		{"1007", renamed, `{"id":1007,"body":"wider"}`},
		{"1007", wider, `{"id":1007,"body":"wider"}`},
		{"1007", moved, `{"id":1007,"body":"many 7` + dots + `"}`},
		{"7", moved, ""},
		{"7", many, `{"id":7,"body":"many 7` + dots + `"}`},
		{"1007", many, ""},
		{"7", loaded, `{"id":7,"body":"old"}`},
		{"900", loaded, `{"id":900,"body":"old"}`},
	} {
		if got := w.at(c.id, c.at); got != c.want {
			t.Errorf("bare note %s as of %s is %s, want %s", c.id, c.at, got, c.want)
		}
	}
	if page = w.changes("1007", history.Range{Limit: 9}); outline(page) != "notes.created, notes.deleted, notes.updated, notes.updated" || page.End == "" {
		t.Errorf("history of bare note 1007: %s; %s", outline(page), page.End)
	}
	if page = w.changes("1007", history.Range{Limit: 9, From: &many, To: &gone}); len(page.Changes) != 3 || page.End != "" || page.Next != 0 {
		t.Errorf("a part of it: %s; %s", outline(page), page.End)
	}

	early, err := asof.ParseMoment(before)
	check(t, err)
	w.refuses("7", early, asof.ErrUnavailable, "public.notes was loaded as of")
	if _, err := w.At(t.Context(), w.view, "7\x00", end); !errors.Is(err, history.ErrID) {
		t.Errorf("an id with a zero byte: %v", err)
	}
	w.bound(history.Config{Events: 3})
	w.refuses("1007", loaded, history.ErrTooFar, "lanternist rebuild bare --as-of "+loaded.String())
	if page = w.changes("1007", history.Range{Limit: 9}); len(page.Changes) < 3 || !strings.Contains(page.End, history.ErrTooFar.Error()) {
		t.Errorf("within 3 events: %s; %s", outline(page), page.End)
	}
}

// refuses checks that a document cannot be read, and that the error has the reasons.
func (w *world) refuses(id string, at asof.Moment, class error, reasons ...string) {
	w.t.Helper()
	past, err := w.At(w.t.Context(), w.view, id, at)
	if !errors.Is(err, class) {
		w.t.Errorf("document %s as of %s: %+v, %v", id, at, past, err)
		return
	}
	for _, reason := range reasons {
		if !strings.Contains(err.Error(), reason) {
			w.t.Errorf("document %s as of %s: %q is not said: %v", id, at, reason, err)
		}
	}
}

// outline returns the event types of each change.
func outline(p *history.Page) string {
	var all []string
	for _, c := range p.Changes {
		all = append(all, fmt.Sprint(strings.Join(c.Types, "+")))
	}
	return strings.Join(all, ", ")
}

// No transaction separates the load from the moments, so only the source's clock orders them.
func TestTimesAroundTheFirstLoad(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE authors (id int PRIMARY KEY, name text)", "CREATE TABLE notes (id int PRIMARY KEY, author_id int, body text)",
		"INSERT INTO notes VALUES (1, NULL, 'old')")
	before, _, err := (&world{db: db}).Now(t.Context())
	check(t, err)
	w := follow(t, db, noteView, "public.authors", "public.notes")
	after, _, err := w.Now(t.Context())
	check(t, err)
	w.do("UPDATE notes SET body = 'new'")
	if got := w.at("1", asof.Moment{Time: after}); !strings.Contains(got, `"old"`) {
		t.Errorf("after the load: %s", got)
	}
	if _, err := w.At(t.Context(), w.view, "1", asof.Moment{Time: before}); !errors.Is(err, asof.ErrUnavailable) {
		t.Errorf("before the load: %v", err)
	}
}
