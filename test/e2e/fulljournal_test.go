//go:build linux

package e2e

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/testplan"
)

// With Redis down and the journal full, a view in Postgres stays current and the slot advances, also after a restart.
// When Redis returns, its view is repaired without a command.
func TestFailedSinkDoesNotHoldTheJournal(t *testing.T) {
	testplan.Subject(t, "faults/sinks")
	t.Parallel()
	fillJournalWithoutRedis(t, "5s", (*faultproxy.Proxy).Refuse)
}

// The same holds for a Redis that is frozen, before any of its requests has failed.
func TestFrozenSinkDoesNotHoldTheJournal(t *testing.T) {
	testplan.Subject(t, "faults/sinks")
	t.Parallel()
	fillJournalWithoutRedis(t, "10m", func(p *faultproxy.Proxy) error {
		p.Hold(faultproxy.Both)
		return nil
	})
}

func fillJournalWithoutRedis(t *testing.T, timeout string, fail func(*faultproxy.Proxy) error) {
	db, space := devstack.Postgres(t), redisstack.Keys(t)
	proxy, url := faultproxy.ForURL(t, space.URL())
	in := installMemos(t, db, db.URL(), fmt.Sprintf("redis: {url: %q, prefix: %q, timeout: %s}\njournal: {retention: {size: 1MiB}}", url, space.Prefix(), timeout))
	in.write("views/healthy.yaml", []byte("view: healthy\nfrom: public.memos\nfields: {id: , title: }\npostgres:\n"))
	d, conn := startMemos(in), db.Conn(t.Context())
	overflow := func(title string) {
		for range 6 { // each writes 700 KiB
			db.Exec(`UPDATE memos SET ballast = (SELECT string_agg(md5(random()::text), '') FROM generate_series(-id, 200))`)
		}
		db.Exec("UPDATE memos SET title = '" + title + "' WHERE id = 1")
		var end string
		check(t, conn.QueryRow(t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&end))
		in.awaitTrue(conn, "SELECT document ->> 'title' = $1 FROM lanternist_views.healthy WHERE document ->> 'id' = '1'", title)
		in.awaitTrue(conn, "SELECT confirmed_flush_lsn >= $1::text::pg_lsn FROM pg_replication_slots WHERE slot_name = $2", end, in.slot)
	}
	recovers := func(title string) {
		check(t, proxy.Heal())
		in.awaitAnswer("/v1/views/memo/1", http.StatusOK, title)
		devstack.Eventually(t, reachWithin, func() error {
			if code, stdout, stderr := in.run("verify", "memo", "--against", "source"); code != 0 {
				return fmt.Errorf("verify exits with %d: %s%s", code, stdout, stderr)
			}
			return nil
		})
	}

	check(t, fail(proxy))
	db.Exec("DELETE FROM memos WHERE id = 2", "INSERT INTO memos VALUES (101, 'new')", "UPDATE memos SET title = 'missed' WHERE id = 3")
	overflow("during the outage")
	recovers("during the outage")
	in.awaitAnswer("/v1/views/memo/2", http.StatusNotFound, "")

	d.stop()
	check(t, proxy.Refuse())
	db.Exec("DELETE FROM memos WHERE id = 4")
	d = in.start()
	overflow("after a start")
	recovers("after a start")
	d.stop()
}
