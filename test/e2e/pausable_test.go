package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

const (
	booksSchema = `
CREATE TABLE shelves (id int PRIMARY KEY, name text NOT NULL);
CREATE TABLE books (id int PRIMARY KEY, shelf_id int, title text NOT NULL, rank text NOT NULL DEFAULT '1', blurb text NOT NULL);
CREATE TABLE others (id serial PRIMARY KEY, content text);
ALTER TABLE books ALTER blurb SET STORAGE EXTERNAL;
INSERT INTO shelves SELECT i, 'Shelf ' || i FROM generate_series(1, 4) i;
INSERT INTO books SELECT i, 1 + i % 4, 'Book ' || i, i, repeat(md5(i::text), 120) FROM generate_series(1, 40) i;
`
	bookView = `view: book
from: public.books
fields:
  id:
  shelf_id:
  title: {as: keyword}
  rank: {as: keyword}
  blurb: {as: text}
search: {mappings: {rank: {type: integer}}}
cache: {}
`
	shelfView = `view: shelf
from: public.shelves
fields:
  id:
  name: {as: keyword}
  books: {many: public.books, on: {shelf_id: id}, order_by: id, fields: {id: , title: {as: keyword}}}
search:
cache: {}
`
)

func booksTruth(view string) string {
	if view == "book" {
		return `SELECT id::text, jsonb_build_object('id', id, 'shelf_id', shelf_id, 'title', title, 'rank', rank, 'blurb', blurb) FROM books`
	}
	return `SELECT s.id::text, jsonb_build_object('id', s.id, 'name', s.name, 'books', coalesce(
		(SELECT jsonb_agg(jsonb_build_object('id', b.id, 'title', b.title) ORDER BY b.id) FROM books b WHERE b.shelf_id = s.id), '[]')) FROM shelves s`
}

// pausable is an installation whose daemon a test can pause at fault points.
type pausable struct {
	*installation
	binary string
	holds  string // folder of the places where the daemon must wait
	last   *daemon
}

// installShelves creates an installation with shelves and books. source may return the URL of a proxy for the daemon;
// may be nil.
func installShelves(t *testing.T, source func(*devstack.Database) string, more ...string) *pausable {
	t.Helper()
	database := devstack.Postgres(t)
	database.Exec(booksSchema)
	o := options{database: database, tables: []string{"public.shelves", "public.books"},
		views: map[string][]byte{"book": []byte(bookView), "shelf": []byte(shelfView)}, more: strings.Join(more, "\n")}
	if source != nil {
		o.source = source(database)
	}
	binary := harness.Binary(t)
	return &pausable{installation: install(t, o), binary: binary, holds: t.TempDir()}
}

func (s *pausable) start() *daemon {
	s.t.Helper()
	s.last = s.startBinary(s.binary, faultpoint.VariableHold+"="+s.holds)
	return s.last
}

// running starts a daemon and waits until it serves its views.
func (s *pausable) running() *daemon {
	s.t.Helper()
	d := s.start()
	d.ready()
	return d
}

// hold makes the daemon wait when it reaches a place the next time.
func (s *pausable) hold(place ...string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.holds, faultpoint.HoldFile(place...)), nil, 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// held waits until the daemon waits at a place.
func (s *pausable) held(place ...string) {
	s.t.Helper()
	devstack.Eventually(s.t, readyWithin, func() error {
		_, err := os.Stat(filepath.Join(s.holds, faultpoint.HoldFile(place...)+".held"))
		return err
	})
}

// release lets the daemon continue.
func (s *pausable) release(place ...string) {
	s.t.Helper()
	if err := os.Remove(filepath.Join(s.holds, faultpoint.HoldFile(place...)+".held")); err != nil {
		s.t.Fatal(err)
	}
}

// commit commits a statement that changes one row, and returns a position before its COMMIT. While the daemon waits,
// only this transaction advances the slot past the position. Other databases of the server also advance the log.
func (s *pausable) commit(sql string) (position string) {
	s.t.Helper()
	conn := s.database.Conn(s.t.Context())
	defer conn.Close(s.t.Context())
	err := conn.QueryRow(s.t.Context(), "WITH changed AS ("+sql+" RETURNING 1) SELECT (pg_current_wal_insert_lsn() + 1)::text FROM changed").Scan(&position)
	if err != nil {
		s.t.Fatal(err)
	}
	return position
}

// confirmed waits until the slot has confirmed a position, and reports whether it has.
func (s *pausable) confirmed(within time.Duration, wanted string) bool {
	s.t.Helper()
	conn := s.database.Conn(s.t.Context())
	defer conn.Close(s.t.Context())
	for end := time.Now().Add(within); ; time.Sleep(20 * time.Millisecond) { //nolint:forbidigo // this is the polling with a deadline
		var passed bool
		if err := conn.QueryRow(s.t.Context(), `SELECT confirmed_flush_lsn >= $2::pg_lsn FROM pg_replication_slots WHERE slot_name = $1`, s.slot, wanted).Scan(&passed); err != nil {
			s.t.Fatal(err)
		}
		if passed || time.Now().After(end) {
			return passed
		}
	}
}

// problems returns what the checks find. The daemon may have ended or not show everything committed. Documents may
// differ from SQL on the source without being dead letters.
func (s *pausable) problems(d *daemon) []string {
	s.t.Helper()
	if problem := s.arrives(d); problem != "" {
		return []string{problem}
	}
	result := s.comparison(booksTruth)
	parked := 0
	for _, p := range s.status().Projectors {
		parked += p.Parked
	}
	var all []string
	if wrong := result.Different + result.Missing + result.Extra; wrong > parked {
		for _, difference := range result.Differences {
			all = append(all, difference.String())
		}
	}
	return all
}

// wantNoProblems fails the test if problems finds any.
func (s *pausable) wantNoProblems(d *daemon) {
	s.t.Helper()
	if found := s.problems(d); len(found) > 0 {
		s.t.Fatal(strings.Join(found, "; "))
	}
}

// arrives waits until every view in every sink shows everything committed. If that fails, it returns the reason.
func (s *pausable) arrives(d *daemon) (problem string) {
	s.t.Helper()
	token := s.position()
	end := time.Now().Add(readyWithin)
	for _, view := range s.views {
		for _, path := range []string{"/v1/views/" + view + "/none", "/v1/views/" + view + "/search"} {
			for {
				select {
				case <-d.Ended():
					return fmt.Sprintf("the daemon ended with %d: %s", d.State().ExitCode(), d.Tail(2))
				default:
				}
				a, err := s.askSink(path, token, "1s")
				if err == nil && (a.status == http.StatusOK || a.status == http.StatusNotFound) && a.header.Get("Lanternist-Position") != "" {
					break
				}
				if time.Now().After(end) || strings.Contains(string(a.body), "has stopped") {
					return fmt.Sprintf("%s does not get to %s: %d %s %v", path, token, a.status, a.body, err)
				}
				time.Sleep(20 * time.Millisecond) //nolint:forbidigo // this is the polling with a deadline
			}
		}
	}
	return ""
}

// refuses waits until the daemon ends. Its log must contain why.
func (s *pausable) refuses(d *daemon, why string) {
	s.t.Helper()
	if code := d.exit(readyWithin); code == 0 || !strings.Contains(d.Log(), why) {
		s.t.Fatalf("the daemon ended with %d and did not say %q:\n%s", code, why, d.Tail(10))
	}
}
