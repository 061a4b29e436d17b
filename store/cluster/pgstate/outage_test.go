package pgstate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/journaltest"
	"github.com/lanternist/lanternist/test/testplan"
)

func holds(t *testing.T, l *Log, want uint64) {
	t.Helper()
	if first, last, err := l.Bounds(t.Context()); first != 1 || last != want || err != nil {
		t.Fatalf("bounds %d-%d, %v; want 1-%d", first, last, err, want)
	}
	for sequence := uint64(1); sequence <= want; sequence++ {
		if entry, err := l.Read(t.Context(), sequence); err != nil || !bytes.Equal(entry, journaltest.Entry(sequence)) {
			t.Fatalf("entry %d differs: %v", sequence, err)
		}
	}
}

// TestLostAnswers resets the connection at many places of requests and answers, also while a table is created.
func TestLostAnswers(t *testing.T) {
	t.Parallel()
	proxy, url := proxied(t, devstack.Postgres(t).URL())
	s := open(t, url, "")
	l := s.newLog(take(t, s))
	var last uint64
	for _, l.segmentBytes = range []int{segmentBytes, 1} {
		for _, dir := range []faultproxy.Direction{faultproxy.ToClient, faultproxy.ToServer} {
			for n := int64(1); n < 2000; n *= 3 {
				proxy.ResetAfter(dir, n)
				fill(t, l, last+1, last+2)
				last += 2
			}
		}
	}
	holds(t, l, last)
	if proxy.Stats().Resets < 14 {
		t.Errorf("only %d connections were reset", proxy.Stats().Resets)
	}
}

// TestAbandonedWriteStaysBehind abandons a write in the network. Its session must end before the next write begins.
func TestAbandonedWriteStaysBehind(t *testing.T) {
	t.Parallel()
	ctx, db := t.Context(), devstack.Postgres(t)
	proxy, url := proxied(t, db.URL())
	s := open(t, url, "")
	kv := controlOf(s, take(t, s))
	check(t, kv.Put(ctx, "key", []byte("first")))
	abandoned := s.writers[0].previous.pid

	proxy.Vanish(faultproxy.Both)
	short, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- kv.Put(short, "key", []byte("second")) }()
	awaitLoss(t, proxy)
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Fatalf("abandoned write: %v", err)
	}
	check(t, proxy.Heal())
	check(t, kv.Put(ctx, "key", []byte("third")))
	var left int
	check(t, db.Conn(ctx).QueryRow(ctx, `SELECT count(*) FROM pg_stat_activity WHERE pid = $1`, abandoned).Scan(&left))
	if left != 0 {
		t.Error("the session of the abandoned write still exists")
	}
}

func awaitLoss(t *testing.T, proxy *faultproxy.Proxy) {
	t.Helper()
	devstack.Eventually(t, time.Minute, func() error {
		if lost := proxy.Stats().Lost; lost[faultproxy.ToServer]+lost[faultproxy.ToClient] == 0 {
			return errors.New("nothing was lost yet")
		}
		return nil
	})
}

func TestWaitsWhileUnreachable(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	proxy, url := proxied(t, devstack.Postgres(t).URL())
	s := open(t, url, "")
	fence := take(t, s)
	l, closed := s.newLog(fence), controlOf(s, fence)
	fill(t, l, 1, 1)
	check(t, proxy.Refuse())
	appended, put := make(chan error, 1), make(chan error, 1)
	go func() { appended <- l.Append(ctx, 2, journaltest.Entry(2)) }()
	go func() { put <- closed.Put(ctx, "key", nil) }()
	devstack.Eventually(t, time.Minute, func() error {
		if !s.away.Load() {
			return errors.New("no request has failed yet")
		}
		return nil
	})
	if _, err := s.Beat(ctx, cluster.Node{Name: "a"}); !errors.Is(err, journal.ErrUnreachable) {
		t.Errorf("heartbeat: %v", err)
	}
	if _, err := l.Size(ctx); err == nil {
		t.Error("Size has answered")
	}
	if _, err := Open(ctx, Config{URL: url}, quiet); !errors.Is(err, journal.ErrUnreachable) {
		t.Errorf("Open: %v", err)
	}
	check(t, closed.Close())
	if err := <-put; !errors.Is(err, errClosed) {
		t.Errorf("write of a closed store: %v", err)
	}
	check(t, proxy.Heal())
	check(t, <-appended)
	holds(t, l, 2)
}

func TestFaultSilentCut(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	faults.Cause(t, faults.Fault{
		ID: "state-postgres-silent-cut", Area: "Journal",
		Fault:   "The packets to or from a journal in Postgres vanish during an append",
		Promise: "The append ends when they arrive again, and its entry is stored once.",
		Answer:  "nothing: the append is repeated",
	})
	for _, dir := range []faultproxy.Direction{faultproxy.ToServer, faultproxy.ToClient} {
		t.Run(fmt.Sprint(dir), func(t *testing.T) {
			t.Parallel()
			proxy, url := proxied(t, devstack.Postgres(t).URL())
			s := open(t, url, "")
			l := s.newLog(take(t, s))
			fill(t, l, 1, 2)
			proxy.Vanish(dir)
			appended := make(chan error, 1)
			go func() { appended <- l.Append(t.Context(), 3, journaltest.Entry(3)) }()
			awaitLoss(t, proxy)
			check(t, proxy.Heal())
			check(t, <-appended)
			holds(t, l, 3)
		})
	}
}

// TestFaultRestart stops and kills the server under a busy writer.
func TestFaultRestart(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	faults.Cause(t, faults.Fault{
		ID: "state-postgres-restarted", Area: "Journal",
		Fault:   "The server of a journal in Postgres is stopped or killed under a busy writer",
		Promise: "Nothing that was acknowledged is lost.",
		Answer:  "nothing: the writer continues after the restart",
	})
	ctx, server := t.Context(), devstack.PostgresServer(t, servers.PostgresOptions{})
	db := server.Database()
	s := open(t, db.URL(), "")
	fence := take(t, s)
	l, kv := s.newLog(fence), controlOf(s, fence)
	l.segmentBytes = 64 << 10
	var last uint64
	for _, stop := range []func() error{func() error { return server.Stop(ctx) }, server.Kill, server.Abort} {
		busy, restarted, ended := make(chan struct{}), make(chan struct{}), make(chan error, 1)
		go func() {
			for first := last; ; {
				err := errors.Join(l.Append(ctx, last+1, journaltest.Entry(last+1)), kv.Put(ctx, "last", strconv.AppendUint(nil, last+1, 10)))
				if last++; last == first+1 {
					close(busy)
				}
				select {
				case <-restarted:
				default:
					if err == nil {
						continue
					}
				}
				ended <- err
				return
			}
		}()
		<-busy
		check(t, stop())
		check(t, server.Start(ctx))
		close(restarted)
		check(t, <-ended)
	}
	holds(t, l, last)
	if value, _, err := kv.Get(ctx, "last"); err != nil || string(value) != fmt.Sprint(last) {
		t.Errorf("stored %s, %v; want %d", value, err, last)
	}
	if _, err := Open(ctx, Config{URL: db.Same(server.Standby(t)).URL()}, quiet); !errors.Is(err, errReadOnly) {
		t.Errorf("Open on a standby: %v", err)
	}
}
