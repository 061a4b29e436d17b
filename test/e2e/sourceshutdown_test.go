//go:build linux

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// installMemos installs one view, which is in the source unless more has a section redis. It sets no timeout.
func installMemos(t *testing.T, db *devstack.Database, url, more string) *installation {
	address := harness.Address(t)
	in := &installation{t: t, dir: t.TempDir(), database: db, slot: db.Name(), base: "http://" + address, views: []string{"memo"}}
	in.file, in.environment = filepath.Join(in.dir, "lanternist.yaml"), append(os.Environ(), "DATABASE_URL="+url)
	in.write("lanternist.yaml", fmt.Appendf(nil, `source:
  url: ${DATABASE_URL}
  slot: %s
  tables: [public.memos]
  batch_bytes: 64KiB
postgres: {url: "${DATABASE_URL}"}
http: {listen: %q}
views: [views/*.yaml]
%s
`, in.slot, address, more))
	in.write("views/memo.yaml", []byte("view: memo\nfrom: public.memos\nfields: {id: , title: }\ncache:\n"))
	db.Exec(`CREATE TABLE memos (id int PRIMARY KEY, title text, ballast text)`, `INSERT INTO memos SELECT generate_series(1, 100), 'first'`)
	return in
}

// changeMemo changes a row, and waits for its document.
func (in *installation) changeMemo(title string) {
	in.t.Helper()
	in.database.Exec("UPDATE memos SET title = '" + title + "' WHERE id = 1")
	in.awaitAnswer("/v1/views/memo/1", http.StatusOK, title)
}

// growMemosUntil writes until the daemon logs a text.
func (d *daemon) growMemosUntil(text string) {
	devstack.Eventually(d.in.t, reachWithin, func() error {
		d.in.database.Exec(`UPDATE memos SET title = random(), ballast = (SELECT string_agg(md5(random()::text), '') FROM generate_series(-id, 200))`)
		if !strings.Contains(d.Log(), text) {
			return errors.New("the log lacks: " + text)
		}
		return nil
	})
}

// waitingState starts a daemon and makes it wait. release ends the cause, unless the restart of the source does.
type waitingState func(t *testing.T, db *devstack.Database) (d *daemon, release func())

func startMemos(in *installation) *daemon {
	d := in.start()
	d.ready()
	in.changeMemo("started")
	return d
}

func waitsForDisk(store string) waitingState {
	return func(t *testing.T, db *devstack.Database) (*daemon, func()) {
		in := installMemos(t, db, db.URL(), "")
		disk := in.mountSmall(store, 200)
		d := startMemos(in)
		disk.fill()
		d.growMemosUntil("disk operation waits")
		return d, disk.free
	}
}

var waitingStates = map[string]waitingState{
	"disk of the journal": waitsForDisk("journal"),
	"disk of the mirror":  waitsForDisk("mirror"),
	"room in the journal": func(t *testing.T, db *devstack.Database) (*daemon, func()) {
		space := redisstack.Keys(t)
		proxy, url := faultproxy.ForURL(t, space.URL())
		in := installMemos(t, db, db.URL(), "events: {consumers: {copy: {to: {redis: '${STREAM}'}}}}\njournal: {retention: {size: 1MiB}}")
		in.environment = append(in.environment, "STREAM="+url+"?maxlen=10&stream="+space.Prefix()+"copy")
		d := startMemos(in)
		check(t, proxy.Refuse())
		d.growMemosUntil("journal is full")
		return d, func() { check(t, proxy.Heal()) }
	},
	"server of the state": func(t *testing.T, db *devstack.Database) (*daemon, func()) {
		proxy, url := faultproxy.ForURL(t, devstack.Postgres(t).URL())
		in := installMemos(t, db, db.URL(), `journal: {url: "${STATE_URL}"}`)
		in.environment = append(in.environment, "STATE_URL="+url)
		d := startMemos(in)
		check(t, proxy.Refuse())
		db.Exec("UPDATE memos SET title = 'waits'")
		return d, func() { check(t, proxy.Heal()) }
	},
	"rate of a load": func(t *testing.T, db *devstack.Database) (*daemon, func()) {
		d := installMemos(t, db, db.URL(), "snapshot: {rate: 10}").start()
		d.in.awaitTrue(db.Conn(t.Context()), "SELECT count(*) > 0 FROM pg_replication_slots WHERE temporary AND confirmed_flush_lsn IS NOT NULL")
		return d, func() {}
	},
	"transaction before a new slot": func(t *testing.T, db *devstack.Database) (*daemon, func()) {
		proxy, url := faultproxy.ForURL(t, db.URL())
		d, conn := startMemos(installMemos(t, db, url, "")), db.Conn(t.Context())
		check(t, proxy.Refuse())
		d.in.awaitTrue(conn, "SELECT pg_drop_replication_slot($1) IS NOT NULL", d.in.slot)
		_, err := db.Conn(t.Context()).Exec(t.Context(), "BEGIN; SELECT pg_current_xact_id()")
		check(t, errors.Join(err, proxy.Heal()))
		d.in.awaitTrue(conn, "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'transactionid'")
		return d, func() {}
	},
}

// Without wal_sender_timeout, only the daemon can end the wait of Postgres.
func TestSourceStopsWhileTheDaemonWaits(t *testing.T) {
	testplan.Subject(t, "faults/source")
	for name, state := range waitingStates {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"wal_sender_timeout": "0"}})
			d, release := state(t, server.Database())
			check(t, errors.Join(server.Stop(t.Context()), server.Start(t.Context())))
			release()
			d.in.changeMemo("restarted")
			d.stop()
		})
	}
}
