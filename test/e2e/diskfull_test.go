//go:build linux

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

var noteView = map[string][]byte{"note": []byte(`view: note
from: public.notes
fields: {id: , title: {as: keyword}, n: }
search: {settings: {number_of_shards: 1}}
cache:
`)}

const noteTruth = `SELECT id::text, jsonb_build_object('id', id, 'title', title, 'n', n) FROM notes`

// installNotes creates an installation whose rows can have any amount of data that is not part of the documents.
func installNotes(t *testing.T, o options) *installation {
	t.Helper()
	o.tables, o.views = []string{"public.notes"}, noteView
	in := install(t, o)
	in.database.Exec(`CREATE TABLE notes (id int PRIMARY KEY, title text NOT NULL, n int NOT NULL, ballast text)`,
		`CREATE TABLE foreign_traffic (id int, text text)`,
		`INSERT INTO notes SELECT i, 'note ' || i, 0, NULL FROM generate_series(1, 100) i`)
	return in
}

// compareNotes compares every document in both sinks with the source.
func (in *installation) compareNotes() {
	in.t.Helper()
	in.t.Logf("%d documents compared", in.compare(func(string) string { return noteTruth }))
}

// smallDisk is a file system of a few MiB.
type smallDisk struct {
	t       *testing.T
	dir     string
	ballast string
}

// mountSmall mounts a file system of mib MiB in the installation's data folder.
func (in *installation) mountSmall(store string, mib int) *smallDisk {
	in.t.Helper()
	dir := filepath.Join(in.dir, "data", store)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		in.t.Fatal(err)
	}
	if err := syscall.Mount("lanternist-test", dir, "tmpfs", 0, fmt.Sprintf("size=%dm", mib)); err != nil {
		in.t.Skipf("mount a small file system: %v", err)
	}
	in.t.Cleanup(func() {
		if err := syscall.Unmount(dir, 0); err != nil {
			in.t.Errorf("unmount %s: %v", dir, err)
		}
	})
	return &smallDisk{t: in.t, dir: dir, ballast: filepath.Join(dir, "ballast")}
}

// fill uses all free space.
func (d *smallDisk) fill() {
	d.t.Helper()
	f, err := os.OpenFile(d.ballast, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		d.t.Fatal(err)
	}
	defer f.Close()
	block := make([]byte, 1<<20)
	for size := len(block); size > 0; {
		if _, err := f.Write(block[:size]); errors.Is(err, syscall.ENOSPC) {
			size /= 16
		} else if err != nil {
			d.t.Fatal(err)
		}
	}
}

// free frees the space again.
func (d *smallDisk) free() {
	d.t.Helper()
	if err := os.Remove(d.ballast); err != nil {
		d.t.Fatal(err)
	}
}

// waitingDisk returns the store that waits for its disk, according to the status, or "".
func (in *installation) waitingDisk() string {
	in.t.Helper()
	var s struct {
		Disks []struct{ Store, Path, Error string }
	}
	if err := in.get("/v1/status", &s); err != nil {
		in.t.Fatal(err)
	}
	if len(s.Disks) == 0 {
		return ""
	}
	if w := s.Disks[0]; w.Path == "" || !strings.Contains(w.Error, "no space left") {
		in.t.Errorf("the status does not say what is missing: %+v", w)
	}
	return s.Disks[0].Store
}

func TestFaultJournalDiskFull(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	diskFull(t, faults.Fault{
		ID: "disk-full-journal", Area: "Resources",
		Fault: "The journal's disk is full.",
	}, "journal", 200, growNotes)
}

func TestFaultMirrorDiskFull(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	diskFull(t, faults.Fault{
		ID: "disk-full-mirror", Area: "Resources",
		Fault: "The mirror's disk is full.",
	}, "mirror", 60, growNotes)
}

// growNotes write rows that do not compress. They also write to a table that is not captured, because its positions are
// stored, too.
var growNotes = []string{
	`UPDATE notes SET n = n + 1, ballast = (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 2500)) WHERE id % 10 = $1`,
	`INSERT INTO foreign_traffic SELECT $1, repeat(md5(random()::text), 40) FROM generate_series(1, 1500)`,
}

// diskFull fills the disk of a store under traffic that makes the store grow, and then frees the space.
func diskFull(t *testing.T, f faults.Fault, store string, mib int, grow []string) {
	f.Promise = "The stream stands still, nothing is acknowledged to the source that is not durable, reads go on, status and health name the store; " +
		"it goes on by itself when there is room, with every transaction journaled once."
	f.Answer = "Make room on the disk; nothing has to be started again. Which store it is: `lanternist status`."
	result := faults.Cause(t, f)
	t.Parallel()
	in := installNotes(t, options{})
	disk := in.mountSmall(store, mib)
	audit := in.startAudit([]string{"public.notes"})
	d := in.start()
	d.ready()
	d.reach()
	disk.fill()

	conn := in.database.Conn(t.Context())
	rounds := 0
	devstack.Eventually(t, reachWithin, func() error {
		d.alive()
		if waits := in.waitingDisk(); waits == store {
			return nil
		} else if waits != "" {
			t.Fatalf("%s waits, want %s", waits, store)
		}
		rounds++
		for _, sql := range grow {
			if _, err := conn.Exec(t.Context(), sql, rounds%10); err != nil {
				t.Fatal(err)
			}
		}
		return fmt.Errorf("the disk of %s is full, and nothing waits after %d rounds", store, rounds)
	})
	if _, err := conn.Exec(t.Context(), `UPDATE notes SET n = n + 1, title = 'full ' || id`); err != nil {
		t.Fatal(err)
	}
	var health struct{ Status string }
	if err := in.get("/healthz", &health); err != nil || health.Status == "ok" {
		t.Errorf("health is %q, %v", health.Status, err)
	}
	if code, out, _ := in.run("status"); code != 0 || !strings.Contains(out, store+" waits since") {
		t.Errorf("status exits with %d and does not name the disk:\n%s", code, out)
	}
	for _, path := range []string{"/v1/views/note/7", "/v1/views/note/search"} {
		if a, err := in.ask(http.MethodGet, path, nil); err != nil || a.status != http.StatusOK {
			t.Errorf("%s while the disk is full: status %d, %v", path, a.status, err)
		}
	}
	in.acknowledgedIsDurable()
	d.alive()
	disk.free()
	began := time.Now()
	d.reach()
	result.Recovered(time.Since(began))
	if waits := in.waitingDisk(); waits != "" {
		t.Errorf("%s still waits", waits)
	}
	in.compareNotes()
	d.nothingParked()
	d.stop()
	audit.compare()
	result.Notef("%d rounds until it was full", rounds)
}

// acknowledgedIsDurable checks that the position confirmed to the source is not after the one that the daemon reports
// as durable.
func (in *installation) acknowledgedIsDurable() {
	in.t.Helper()
	var confirmed, later string
	conn := in.database.Conn(in.t.Context())
	defer conn.Close(in.t.Context())
	if err := conn.QueryRow(in.t.Context(), `SELECT confirmed_flush_lsn::text FROM pg_replication_slots WHERE slot_name = $1`, in.slot).Scan(&confirmed); err != nil {
		in.t.Fatal(err)
	}
	var s struct {
		Journal struct{ LSN string }
		Source  struct{ Acknowledged string }
	}
	if err := in.get("/v1/status", &s); err != nil {
		in.t.Fatal(err)
	}
	if later = s.Source.Acknowledged; parseLSN(in.t, s.Journal.LSN) > parseLSN(in.t, later) {
		later = s.Journal.LSN
	}
	if parseLSN(in.t, confirmed) > parseLSN(in.t, later) {
		in.t.Errorf("the slot has confirmed %s, the daemon has made durable %s", confirmed, later)
	}
}

// TestFaultStoppedWhileTheDiskIsFull stops a daemon that waits for a full disk. Then it stops the next one, which
// cannot even open its stores.
func TestFaultStoppedWhileTheDiskIsFull(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	result := faults.Cause(t, faults.Fault{
		ID: "stopped-while-disk-full", Area: "Resources",
		Fault: "The daemon is told to stop while the mirror's disk is full, and once more while it is starting on the full disk.",
		Promise: "It ends within its deadlines with exit code 1, names the store, and leaves the stores as a crash would; the next start goes on from there, " +
			"with every transaction journaled once.",
		Answer: "Make room, then start it again: `lanternist run`.",
	})
	t.Parallel()
	in := installNotes(t, options{})
	disk := in.mountSmall("mirror", 100)
	audit := in.startAudit([]string{"public.notes"})
	d := in.start()
	d.ready()
	d.reach()
	disk.fill()
	conn := in.database.Conn(t.Context())
	devstack.Eventually(t, reachWithin, func() error {
		d.alive()
		if in.waitingDisk() == "mirror" {
			return nil
		}
		_, err := conn.Exec(t.Context(), growNotes[0], 1)
		return errors.Join(err, errors.New("nothing waits"))
	})
	d.stopStuck("mirror")

	d = in.start()
	if !d.AwaitLog(readyWithin, "disk operation waits") {
		t.Fatal("the daemon started on a full disk as if it had room")
	}
	d.stopStuck("mirror")

	disk.free()
	began := time.Now()
	d = in.start()
	d.ready()
	d.reach()
	result.Recovered(time.Since(began))
	in.compareNotes()
	d.nothingParked()
	d.stop()
	audit.compare()
}

// stopStuck stops a daemon whose store waits for its disk. It must exit with 1 and name the store.
func (d *daemon) stopStuck(store string) {
	d.in.t.Helper()
	if err := d.Signal(syscall.SIGTERM); err != nil {
		d.in.t.Fatal(err)
	}
	if code := d.exit(stopWithin); code != 1 || !strings.Contains(d.Log(), "not closed: "+store+" waits") {
		d.in.t.Errorf("exit code %d; want 1, and the name of the store that waits", code)
	}
}

// TestFaultControlDiskFull starts the daemon on a full disk of the control store and stops it. Then it frees the space
// while the next one waits.
func TestFaultControlDiskFull(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	result := faults.Cause(t, faults.Fault{
		ID: "disk-full-control", Area: "Resources",
		Fault: "The disk of the control store (positions, dead letters, table definitions) is full when the daemon starts.",
		Promise: "The start waits, names the store, and goes on by itself when there is room, with every transaction journaled once; " +
			"a daemon stopped meanwhile ends with exit code 1.",
		Answer: "Make room on the disk; nothing has to be started again. Which store it is: `lanternist status`.",
	})
	t.Parallel()
	in := installNotes(t, options{})
	disk := in.mountSmall("control", 20)
	audit := in.startAudit([]string{"public.notes"})
	d := in.start()
	d.ready()
	d.reach()
	d.stop()
	in.database.Exec(`UPDATE notes SET n = n + 1`)
	disk.fill()

	d = in.start()
	if !d.AwaitLog(readyWithin, "disk operation waits") {
		t.Fatal("the daemon started on a full disk as if it had room")
	}
	d.stopStuck("control")
	d = in.start()
	if !d.AwaitLog(readyWithin, "disk operation waits") {
		t.Fatal("the daemon started on a full disk as if it had room")
	}
	in.database.Exec(`UPDATE notes SET n = n + 1`)
	d.alive()
	disk.free()
	began := time.Now()
	d.ready()
	d.reach()
	result.Recovered(time.Since(began))
	in.compareNotes()
	d.nothingParked()
	d.stop()
	audit.compare()
}

func TestStartNamesTheFullDisk(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	t.Parallel()
	db := devstack.Postgres(t)
	in := installMemos(t, db, db.URL(), "")
	disk := in.mountSmall("control", 20)
	startMemos(in).stop()
	disk.fill()
	d := in.start()
	if !d.AwaitLog(readyWithin, "disk operation waits") {
		t.Fatal("the daemon started on a full disk as if it had room")
	}
	if store := in.waitingDisk(); store != "control" {
		t.Fatalf("the status names the store %q", store)
	}
	in.awaitAnswer("/healthz", http.StatusOK, `"waiting for a disk","disks":[{"store":"control"`)
	in.want(t, 0, "no space left", "status")
	disk.free()
	d.ready()
	d.stop()
}
