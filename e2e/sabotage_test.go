package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/faultpoint"
	"github.com/lanternist/lanternist/internal/testing/harness"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
	"github.com/lanternist/lanternist/internal/testing/testplan"
)

// These tests prove that the suite can fail. Each scenario causes the situation that a safeguard protects against, and
// then runs the checks of this package. They must find nothing with the safeguard, and a problem without it. A second
// safeguard may stop the daemon before anything is wrong, which also counts as a problem. Such a scenario is repeated
// without the second one, to prove that the comparison finds the difference.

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

// saboteur is an installation whose daemon runs without some safeguards.
type saboteur struct {
	*installation
	binary string
	off    []sabotage.Safeguard
	holds  string // folder of the places where the daemon must wait
	last   *daemon
}

// newSaboteur creates an installation. source may return the URL of a proxy for the daemon; may be nil.
func newSaboteur(t *testing.T, off []sabotage.Safeguard, source func(*devstack.Database) string, more ...string) *saboteur {
	t.Helper()
	database := devstack.Postgres(t)
	database.Exec(booksSchema)
	o := options{database: database, tables: []string{"public.shelves", "public.books"},
		views: map[string][]byte{"book": []byte(bookView), "shelf": []byte(shelfView)}, more: strings.Join(more, "\n")}
	if source != nil {
		o.source = source(database)
	}
	binary := harness.Binary(t)
	return &saboteur{installation: install(t, o), binary: binary, off: off, holds: t.TempDir()}
}

func (s *saboteur) start() *daemon {
	s.t.Helper()
	var names []string
	for _, name := range s.off {
		names = append(names, string(name))
	}
	s.last = s.startBinary(s.binary, sabotage.Variable+"="+strings.Join(names, ","), faultpoint.VariableHold+"="+s.holds)
	return s.last
}

// running starts a daemon and waits until it serves its views.
func (s *saboteur) running() *daemon {
	s.t.Helper()
	d := s.start()
	d.ready()
	return d
}

// hold makes the daemon wait when it reaches a place the next time.
func (s *saboteur) hold(place ...string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.holds, faultpoint.HoldFile(place...)), nil, 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// held waits until the daemon waits at a place.
func (s *saboteur) held(place ...string) {
	s.t.Helper()
	devstack.Eventually(s.t, readyWithin, func() error {
		_, err := os.Stat(filepath.Join(s.holds, faultpoint.HoldFile(place...)+".held"))
		return err
	})
}

// release lets the daemon continue.
func (s *saboteur) release(place ...string) {
	s.t.Helper()
	if err := os.Remove(filepath.Join(s.holds, faultpoint.HoldFile(place...)+".held")); err != nil {
		s.t.Fatal(err)
	}
}

// patience returns how long a daemon may take to show what is committed. The limit is shorter without safeguards,
// because then it is expected not to succeed.
func (s *saboteur) patience() time.Duration {
	if len(s.off) > 0 {
		return 15 * time.Second
	}
	return readyWithin
}

// commit commits a statement that changes one row, and returns a position before its COMMIT. While the daemon waits,
// only this transaction advances the slot past the position. Other databases of the server also advance the log.
func (s *saboteur) commit(sql string) (position string) {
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
func (s *saboteur) confirmed(within time.Duration, wanted string) bool {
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
func (s *saboteur) problems(d *daemon) []string {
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

// arrives waits until every view in every sink shows everything committed. If that fails, it returns the reason.
func (s *saboteur) arrives(d *daemon) (problem string) {
	s.t.Helper()
	token := s.position()
	end := time.Now().Add(s.patience())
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

// listener stores the problems of a journal.
type listener struct{ heard []string }

func (*listener) Helper() {}
func (l *listener) Fatalf(format string, args ...any) {
	l.heard = append(l.heard, fmt.Sprintf(format, args...))
	runtime.Goexit()
}

// journalProblems returns the problems in the journal of a stopped daemon.
func (s *saboteur) journalProblems() []string {
	l := &listener{}
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.walked(l)
	}()
	<-done
	return l.heard
}

// scenario causes a situation that needs safeguards.
type scenario struct {
	name string
	off  []sabotage.Safeguard
	run  func(*testing.T, []sabotage.Safeguard) []string
}

var scenarios = []scenario{
	{"acknowledged before it is in the journal", []sabotage.Safeguard{sabotage.AppendFirst}, killedBeforeAppend},
	{"acknowledged before it is in the journal, slot not looked at", []sabotage.Safeguard{sabotage.AppendFirst, sabotage.SlotAhead}, killedBeforeAppend},
	{"writes without a version", []sabotage.Safeguard{sabotage.Versions}, oldWriteAfterDelete},
	{"checkpoint before the write", []sabotage.Safeguard{sabotage.WriteFirst}, killedBeforeWrite},
	{"unchanged values not filled in", []sabotage.Safeguard{sabotage.Fill}, largeValueLeftAlone},
	{"unchanged values neither filled in nor refused", []sabotage.Safeguard{sabotage.Fill, sabotage.UnknownValue}, largeValueLeftAlone},
	{"before-image ignored", []sabotage.Safeguard{sabotage.BeforeImage}, childMoved},
	{"delivered again", []sabotage.Safeguard{sabotage.Resume}, killedBeforeAcknowledge},
	{"delivered again and not refused", []sabotage.Safeguard{sabotage.Resume, sabotage.CommitOrder}, killedBeforeAcknowledge},
	{"position of an idle source not durable", []sabotage.Safeguard{sabotage.IdleDurable}, killedAfterForeignTraffic},
	{"keepalives ignored", []sabotage.Safeguard{sabotage.Keepalives}, foreignTraffic},
	{"loaded rows replace newer ones", []sabotage.Safeguard{sabotage.LoadOrder}, changedWhileLoading},
	{"refused and forgotten", []sabotage.Safeguard{sabotage.Park}, refusedDocument},
	{"read composed with the configured definition", []sabotage.Safeguard{sabotage.ReadLive}, readWithChangedDefinition},
	{"read composed for a paused view", []sabotage.Safeguard{sabotage.ReadUnpaused}, readWhilePaused},
	{"read composed from an incomplete table", []sabotage.Safeguard{sabotage.ReadLoaded}, readWhileLoading},
	{"process forgets ignored events", []sabotage.Safeguard{sabotage.Heard}, ignoredBeforeCrash},
	{"process calls without a lease", []sabotage.Safeguard{sabotage.Lease}, sagaKilledAt("leased")},
	{"process checkpoint before the decision", []sabotage.Safeguard{sabotage.DecideFirst}, sagaKilledAt("decided")},
	{"process stores calls after their events", []sabotage.Safeguard{sabotage.PendingTogether}, sagaKilledAt("advanced")},
	{"replaced node sends without a lease", []sabotage.Safeguard{sabotage.LeaseCheck}, relayOfReplacedLeader},
	{"node with other settings takes over", []sabotage.Safeguard{sabotage.DigestCheck}, outdatedProcess},
	{"follower keeps a table that was loaded again", []sabotage.Safeguard{sabotage.LoadNumber}, rewrittenUnderFollower},
	{"dead letter keeps the document of its former owner", []sabotage.Safeguard{sabotage.RuleParkDelete}, movedAndParked},
}

// TestSabotage checks for each safeguard that the suite finds a problem without it, and none with it.
func TestSabotage(t *testing.T) {
	testplan.Subject(t, "sabotage")
	t.Parallel()
	for _, sc := range scenarios {
		t.Run(strings.ReplaceAll(sc.name, " ", "_"), func(t *testing.T) {
			t.Parallel()
			t.Run("off", func(t *testing.T) {
				t.Parallel()
				found := sc.run(t, sc.off)
				if len(found) == 0 {
					t.Fatalf("without %v nothing is found to be wrong: the suite could not fail", sc.off)
				}
				t.Logf("found without %v: %s", sc.off, strings.Join(found[:min(len(found), 3)], "; "))
			})
			t.Run("on", func(t *testing.T) {
				t.Parallel()
				if found := sc.run(t, nil); len(found) > 0 {
					t.Fatalf("with every safeguard: %s", strings.Join(found, "; "))
				}
			})
		})
	}
}

// TestEverySafeguardIsTried checks that each safeguard has a scenario.
func TestEverySafeguardIsTried(t *testing.T) {
	tried := map[sabotage.Safeguard]bool{}
	for _, sc := range scenarios {
		for _, s := range sc.off {
			tried[s] = true
		}
	}
	for _, s := range sabotage.OfSummaries { // package mirror has their scenarios
		tried[s] = true
	}
	for _, s := range slices.Concat(sabotage.OfReads, sabotage.OfLive) { // packages httpapi and live have theirs
		tried[s] = true
	}
	for _, s := range fencesOfStores {
		tried[s] = true
	}
	for _, s := range sabotage.All {
		if !tried[s] {
			t.Errorf("no scenario is without %s", s)
		}
	}
}

// killedBeforeAppend kills the daemon when it has received a transaction that is not in the journal yet.
func killedBeforeAppend(t *testing.T, off []sabotage.Safeguard) []string {
	s := newSaboteur(t, off, nil)
	d := s.running()
	s.database.Exec(`INSERT INTO books VALUES (100, 1, 'Durable', '1', '')`) // the journal is not new
	d.reach()
	s.hold("ingest", "append")
	lost := s.commit(`INSERT INTO books VALUES (101, 1, 'Lost', '1', '')`)
	s.held("ingest", "append")
	wait := 3 * time.Second // it must not be confirmed
	if len(off) > 0 {
		wait = readyWithin
	}
	if s.confirmed(wait, lost) != (len(off) > 0) {
		t.Fatalf("acknowledged: %t", len(off) == 0)
	}
	d.Kill()
	return s.problems(s.start())
}

// killedBeforeAcknowledge kills the daemon when a transaction is in the journal but not acknowledged.
func killedBeforeAcknowledge(t *testing.T, off []sabotage.Safeguard) []string {
	s := newSaboteur(t, off, nil)
	d := s.running()
	s.hold("ingest", "acknowledge")
	s.database.Exec(`INSERT INTO books VALUES (101, 1, 'Twice', '1', '')`)
	s.held("ingest", "acknowledge")
	d.Kill()
	d = s.start()
	if d.AwaitLog(readyWithin, `msg=stopping error=`, `msg="replication started"`); d.AwaitLog(time.Second, `msg=stopping error=`) {
		d.exit(readyWithin)
	}
	problems := s.problems(d)
	if len(problems) == 0 {
		d.stop()
	}
	return append(problems, s.journalProblems()...)
}

// oldWriteAfterDelete pauses a daemon in the middle of a write. Another one replaces it and deletes the document. Then
// the first one continues.
func oldWriteAfterDelete(t *testing.T, off []sabotage.Safeguard) []string {
	s := newSaboteur(t, off, nil)
	paused := s.running()
	for _, sink := range []string{"book.search", "book.cache"} {
		s.hold(sink, "write")
		s.hold(sink, "wrote")
	}
	s.database.Exec(`UPDATE books SET title = 'Late' WHERE id = 6`)
	s.held("book.search", "write")
	s.held("book.cache", "write")
	paused.signal(syscall.SIGSTOP)
	next := s.successor()
	d := next.running()
	s.database.Exec(`DELETE FROM books WHERE id = 6`)
	d.reach()
	paused.signal(syscall.SIGCONT)
	for _, sink := range []string{"book.search", "book.cache"} {
		s.release(sink, "write")
		s.held(sink, "wrote")
	}
	paused.Kill()
	return next.problems(d)
}

// successor returns an installation with a copy of the data of a paused one. It ends the paused daemon's connection to
// the slot.
func (s *saboteur) successor() *saboteur {
	s.t.Helper()
	other := *s.installation
	other.dir = s.t.TempDir()
	if err := os.CopyFS(other.dir, os.DirFS(s.dir)); err != nil {
		s.t.Fatal(err)
	}
	other.file = filepath.Join(other.dir, "lanternist.yaml")
	text := other.configuration()
	address := harness.Address(s.t)
	other.write("lanternist.yaml", []byte(strings.ReplaceAll(text, strings.TrimPrefix(s.base, "http://"), address)))
	other.base = "http://" + address
	s.database.Exec(fmt.Sprintf(`SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = '%s' AND active_pid IS NOT NULL`, s.slot))
	return &saboteur{installation: &other, binary: s.binary, off: s.off, holds: s.t.TempDir()}
}

// killedBeforeWrite kills the daemon when a change is in the mirror but not in the sinks.
func killedBeforeWrite(t *testing.T, off []sabotage.Safeguard) []string {
	s := newSaboteur(t, off, nil)
	d := s.running()
	s.hold("book.search", "write")
	s.hold("book.cache", "write")
	s.database.Exec(`UPDATE books SET title = 'Skipped' WHERE id = 5`)
	s.held("book.search", "write")
	s.held("book.cache", "write")
	d.Kill()
	return s.problems(s.start())
}

// largeValueLeftAlone updates a row, but not its large value that is stored out of line.
func largeValueLeftAlone(t *testing.T, off []sabotage.Safeguard) []string {
	s := newSaboteur(t, off, nil)
	d := s.running()
	s.database.Exec(`UPDATE books SET title = 'Blurb untouched' WHERE id = 1`)
	problems := s.problems(d)
	if strings.Contains(d.Log(), tableFailedMessage) {
		problems = append(problems, "the mirror met an unchanged value that it does not know")
	}
	return problems
}

// childMoved gives a row another parent without a change of its key. So Postgres does not send the old parent.
func childMoved(t *testing.T, off []sabotage.Safeguard) []string {
	s := newSaboteur(t, off, nil)
	d := s.running()
	s.database.Exec(`UPDATE books SET shelf_id = 1 + shelf_id % 4 WHERE id = 1`)
	return s.problems(d)
}

// foreign writes to a table that is not captured.
func (s *saboteur) foreign() {
	s.database.Exec(`INSERT INTO others (content) SELECT repeat(md5(i::text), 4) FROM generate_series(1, 15000) i`)
}

func foreignTraffic(t *testing.T, off []sabotage.Safeguard) []string {
	s := newSaboteur(t, off, nil)
	d := s.start()
	s.foreign()
	return s.problems(d)
}

// killedAfterForeignTraffic kills the daemon when the slot is ahead of the journal.
func killedAfterForeignTraffic(t *testing.T, off []sabotage.Safeguard) []string {
	s := newSaboteur(t, off, nil)
	d := s.running()
	s.database.Exec(`INSERT INTO books VALUES (100, 1, 'Durable', '1', '')`) // the journal is not new
	d.reach()
	before := parseLSN(t, s.position())
	s.foreign()
	if !s.confirmed(readyWithin, (before + 1).String()) { // past the end of the journal
		t.Fatal("foreign traffic was not acknowledged")
	}
	d.Kill()
	return s.problems(s.start())
}

// changedWhileLoading changes and deletes rows after the snapshot that the load reads.
func changedWhileLoading(t *testing.T, off []sabotage.Safeguard) []string {
	var g *gate
	s := newSaboteur(t, off, func(database *devstack.Database) string {
		g = newGate(t, database, func(table string) bool { return table == "books" })
		return g.url(database)
	})
	d := s.start()
	g.waits("books")
	s.database.Exec(`UPDATE books SET title = 'Newer' WHERE id = 3; DELETE FROM books WHERE id = 4`)
	after := s.position()
	devstack.Eventually(t, reachWithin, func() error {
		d.alive()
		s.database.Exec(`UPDATE shelves SET name = name WHERE id = 1`)
		var st status
		if err := s.get("/v1/status", &st); err != nil {
			return err
		}
		if parseLSN(t, st.Journal.LSN) < parseLSN(t, after) {
			return fmt.Errorf("the journal is at %s", st.Journal.LSN)
		}
		return nil
	})
	g.release()
	return s.problems(d)
}

// refusedDocument changes a document so that Elasticsearch refuses it.
func refusedDocument(t *testing.T, off []sabotage.Safeguard) []string {
	s := newSaboteur(t, off, nil)
	d := s.running()
	s.database.Exec(`UPDATE books SET rank = 'many' WHERE id = 7`)
	return s.problems(d)
}
