//go:build linux

package e2e

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/testplan"
)

// A read fails after http.read_timeout, so the daemon must leave within that time.
func TestFrozenPrimaryIsLeft(t *testing.T) {
	testplan.Subject(t, "faults/source")
	for name, c := range map[string]struct {
		oneAddress bool
		more       string
	}{
		"two hosts":           {},
		"one address":         {oneAddress: true},
		"state in the source": {more: `journal: {url: "${DATABASE_URL}"}`},
	} {
		t.Run(name, func(t *testing.T) {
			primary := devstack.PostgresServer(t, servers.PostgresOptions{})
			standby, db := primary.Standby(t), primary.Database()
			next, err := url.Parse(standby.URL())
			check(t, err)
			proxy, source := faultproxy.ForURL(t, db.URL())
			if !c.oneAddress {
				source = strings.Replace(source, proxy.Address(), proxy.Address()+","+next.Host, 1)
			}
			in := installMemos(t, db, source, c.more)
			d := startMemos(in)
			in.awaitTrue(db.Conn(t.Context()), "SELECT flush_lsn >= $1::text::pg_lsn FROM pg_stat_replication WHERE application_name = 'walreceiver'", in.position())
			stop := in.keepReadingAt("/v1/views/memo/1", 4)

			defer freezeServer(t, primary, db)()
			frozen := time.Now()
			if standby.Promote(); c.oneAddress {
				proxy.SetTarget(next.Host)
			}
			in.database = db.Same(standby)
			in.changeMemo("promoted")
			t.Logf("a write to the new primary was readable %s after the freeze", time.Since(frozen))
			stop()
			d.stop()
		})
	}
}

// freezeServer suspends all processes of a server. Pause alone leaves its sessions running.
func freezeServer(t *testing.T, server *devstack.Server, db *devstack.Database) (resume func()) {
	conn := db.Conn(t.Context())
	check(t, server.Pause())
	var pids []int
	check(t, conn.QueryRow(t.Context(), "SELECT array_agg(pid) FROM pg_stat_activity").Scan(&pids))
	signal := func(s syscall.Signal) {
		for _, pid := range pids {
			if err := syscall.Kill(pid, s); !errors.Is(err, syscall.ESRCH) {
				check(t, err)
			}
		}
	}
	signal(syscall.SIGSTOP)
	return func() {
		signal(syscall.SIGCONT)
		check(t, server.Resume())
	}
}

// keepReadingAt reads a path until stop is called. Each read must succeed.
func (in *installation) keepReadingAt(path string, readers int) (stop func()) {
	ctx, cancel := context.WithCancel(in.t.Context())
	var reading sync.WaitGroup
	for range readers {
		reading.Go(func() {
			for pace := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-pace {
				if a, err := in.ask(http.MethodGet, path, nil); err != nil || a.status != http.StatusOK {
					in.t.Errorf("%s: status %d, %s: %v", path, a.status, a.body, err)
					return
				}
			}
		})
	}
	in.t.Cleanup(reading.Wait)
	return func() { cancel(); reading.Wait() }
}
