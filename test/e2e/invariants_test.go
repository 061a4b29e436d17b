package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// These tests cause the situations in which an invariant of ARCHITECTURE.md could break.

// TestKilledBeforeAppend kills the daemon when it has received a transaction that is not in the journal yet.
func TestKilledBeforeAppend(t *testing.T) {
	t.Parallel()
	s := installShelves(t, nil)
	d := s.running()
	s.database.Exec(`INSERT INTO books VALUES (100, 1, 'Durable', '1', '')`) // the journal is not new
	d.reach()
	s.hold("ingest", "append")
	lost := s.commit(`INSERT INTO books VALUES (101, 1, 'Lost', '1', '')`)
	s.held("ingest", "append")
	if s.confirmed(3*time.Second, lost) {
		t.Fatal("the transaction was acknowledged before it was in the journal")
	}
	d.Kill()
	s.wantNoProblems(s.start())
}

// TestKilledBeforeAcknowledge kills the daemon when a transaction is in the journal but not acknowledged.
func TestKilledBeforeAcknowledge(t *testing.T) {
	t.Parallel()
	s := installShelves(t, nil)
	d := s.running()
	s.hold("ingest", "acknowledge")
	s.database.Exec(`INSERT INTO books VALUES (101, 1, 'Twice', '1', '')`)
	s.held("ingest", "acknowledge")
	d.Kill()
	d = s.start()
	s.wantNoProblems(d)
	d.stop()
	s.walked(t)
}

// TestOldWriteAfterDelete pauses a daemon in the middle of a write. Another one replaces it and deletes the document.
// Then the first one continues.
func TestOldWriteAfterDelete(t *testing.T) {
	testplan.Subject(t, "faults/sinks")
	t.Parallel()
	s := installShelves(t, nil)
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
	next.wantNoProblems(d)
}

// successor returns an installation with a copy of the data of a paused one. It ends the paused daemon's connection to
// the slot.
func (s *pausable) successor() *pausable {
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
	return &pausable{installation: &other, binary: s.binary, holds: s.t.TempDir()}
}

// TestKilledBeforeWrite kills the daemon when a change is in the mirror but not in the sinks.
func TestKilledBeforeWrite(t *testing.T) {
	t.Parallel()
	s := installShelves(t, nil)
	d := s.running()
	s.hold("book.search", "write")
	s.hold("book.cache", "write")
	s.database.Exec(`UPDATE books SET title = 'Skipped' WHERE id = 5`)
	s.held("book.search", "write")
	s.held("book.cache", "write")
	d.Kill()
	s.wantNoProblems(s.start())
}

// TestUnchangedLargeValue updates a row, but not its large value that is stored out of line.
func TestUnchangedLargeValue(t *testing.T) {
	t.Parallel()
	s := installShelves(t, nil)
	d := s.running()
	s.database.Exec(`UPDATE books SET title = 'Blurb untouched' WHERE id = 1`)
	s.wantNoProblems(d)
	if strings.Contains(d.Log(), tableFailedMessage) {
		t.Error("the mirror met an unchanged value that it does not know")
	}
}

// TestChildMovesToAnotherParent gives a row another parent without a change of its key. So Postgres does not send the
// old parent.
func TestChildMovesToAnotherParent(t *testing.T) {
	t.Parallel()
	s := installShelves(t, nil)
	d := s.running()
	s.database.Exec(`UPDATE books SET shelf_id = 1 + shelf_id % 4 WHERE id = 1`)
	s.wantNoProblems(d)
}

// foreign writes to a table that is not captured.
func (s *pausable) foreign() {
	s.database.Exec(`INSERT INTO others (content) SELECT repeat(md5(i::text), 4) FROM generate_series(1, 15000) i`)
}

// TestForeignTrafficAdvancesViews reads with a token while only other tables change.
func TestForeignTrafficAdvancesViews(t *testing.T) {
	t.Parallel()
	s := installShelves(t, nil)
	d := s.start()
	s.foreign()
	s.wantNoProblems(d)
}

// TestKilledAfterForeignTraffic kills the daemon when the slot is ahead of the journal.
func TestKilledAfterForeignTraffic(t *testing.T) {
	testplan.Subject(t, "source/capture")
	t.Parallel()
	s := installShelves(t, nil)
	d := s.running()
	s.database.Exec(`INSERT INTO books VALUES (100, 1, 'Durable', '1', '')`) // the journal is not new
	d.reach()
	before := parseLSN(t, s.position())
	s.foreign()
	if !s.confirmed(readyWithin, (before + 1).String()) { // past the end of the journal
		t.Fatal("foreign traffic was not acknowledged")
	}
	d.Kill()
	s.wantNoProblems(s.start())
}

// TestRowsChangeDuringLoad changes and deletes rows after the snapshot that the load reads.
func TestRowsChangeDuringLoad(t *testing.T) {
	testplan.Subject(t, "source/capture")
	t.Parallel()
	var g *gate
	s := installShelves(t, func(database *devstack.Database) string {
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
	s.wantNoProblems(d)
}

// TestRefusedDocumentIsParked changes a document so that Elasticsearch refuses it.
func TestRefusedDocumentIsParked(t *testing.T) {
	testplan.Subject(t, "faults/sinks")
	t.Parallel()
	s := installShelves(t, nil)
	d := s.running()
	s.database.Exec(`UPDATE books SET rank = 'many' WHERE id = 7`)
	s.wantNoProblems(d)
}

// tableFailedMessage is the log message for a table that can no longer be followed.
const tableFailedMessage = `msg="table not followed any more, it must be loaded again"`

func TestFaultMirrorAheadOfJournal(t *testing.T) {
	t.Parallel()
	result := faults.Cause(t, faults.Fault{
		ID: "invariant-3-mirror-ahead", Area: "Mirror",
		Fault:   "I3 is broken: the mirror has what the journal does not",
		Promise: "the start refuses, says up to where each of them goes, and what to remove",
		Answer:  "do as `lanternist run` says: `rm -r data/mirror`, then `lanternist run` loads the tables again; if the slot is ahead as well, it says so next",
	})
	s := installShelves(t, nil)
	d := s.running()
	s.database.Exec(`UPDATE books SET title = 'Kept' WHERE id = 1`)
	d.reach()
	d.stop()
	older := filepath.Join(t.TempDir(), "journal")
	journal := filepath.Join(s.dir, "data", "journal")
	if err := os.CopyFS(older, os.DirFS(journal)); err != nil {
		t.Fatal(err)
	}
	d = s.running()
	s.database.Exec(`UPDATE books SET title = 'Ahead' WHERE id = 2`)
	d.reach()
	d.stop()
	if err := os.RemoveAll(journal); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(journal, os.DirFS(older)); err != nil {
		t.Fatal(err)
	}
	s.refuses(s.start(), "journal-older")
	d, _ = s.startFollowingHints(result)
	s.right(d)
}
