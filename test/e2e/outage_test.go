package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

// retainedMax is the largest amount of WAL that the source may keep because of a dead sink.
const retainedMax = 64 << 20

// TestFaultDeadElasticsearchHoldsNobodyBack stops Elasticsearch under traffic. Meanwhile the source's slot must
// advance, and Redis must be up to date and readable. Afterwards all documents must be right.
func TestFaultDeadElasticsearchHoldsNobodyBack(t *testing.T) {
	t.Parallel()
	result := faults.Cause(t, faults.Fault{
		ID: "elasticsearch-dead-under-traffic", Area: "Sinks", Fault: "Elasticsearch is dead for a while, under traffic",
		Promise: "The slot advances and the source keeps no WAL for it; Redis is kept up to date and read with tokens; afterwards Elasticsearch is caught up.",
		Answer:  "`lanternist status` names what it waits for; start Elasticsearch",
	})
	outage := testplan.Size(5*time.Second, 15*time.Second)
	if text := os.Getenv("LANTERNIST_E2E_OUTAGE"); text != "" {
		var err error
		if outage, err = time.ParseDuration(text); err != nil {
			t.Fatalf("LANTERNIST_E2E_OUTAGE: %v", err)
		}
	}
	// The test has its own server, because transactions of other tests would also write WAL and delay the slot.
	server := devstack.PostgresServer(t, servers.PostgresOptions{})
	o := options{database: server.Database()}
	kill, restart := stoppableSearch(t, &o)
	in := installShop(t, o, small)
	// Traffic picks ids from 1 on.
	in.database.Exec(`INSERT INTO customers (id, email, name, country) VALUES (-1, 'outage@shop.example', 'Outage', 'NO')`)
	random := randomSource(t)
	d := in.start()
	d.ready()
	tr := in.startTraffic(random.Uint64(), busyRate())

	if err := kill(); err != nil {
		t.Fatal(err)
	}
	before := in.slotState()
	var worst slotState
	var waits []time.Duration
	conn := in.database.Conn(t.Context())
	for round, end := 0, time.Now().Add(outage); time.Now().Before(end); round++ {
		waits = append(waits, d.writeAndReadCache(conn, round))
		worst = worst.worse(in.slotState())
	}
	var after slotState
	devstack.Eventually(t, reachWithin, func() error { // a slow machine may need more time
		if after = in.slotState(); after.confirmed <= before.confirmed {
			return fmt.Errorf("confirmed_flush_lsn stayed at %d", before.confirmed)
		}
		if !retrying(in.status()) {
			return errors.New("no projector says that Elasticsearch is away")
		}
		return nil
	})
	t.Logf("Elasticsearch away for %v: slot advanced by %d bytes, at most %d bytes of WAL retained; %d rounds against Redis, wait p50 %v, p99 %v",
		outage, after.confirmed-before.confirmed, worst.retained, len(waits), percentile(waits, 0.5), percentile(waits, 0.99))
	if worst.retained >= retainedMax {
		t.Errorf("%d bytes of WAL were retained, want less than %d", worst.retained, retainedMax)
	}

	if err := restart(); err != nil {
		t.Fatal(err)
	}
	back := time.Now()
	tr.stop()
	d.reach()
	result.Recovered(time.Since(back))
	result.Notef("away for %v, at most %d KiB of WAL retained, %d documents compared", outage, worst.retained>>10, in.compare(shop.Truth))
	d.nothingParked()
	result.Parked(0)
	d.stop()
}

// stoppableSearch gives the daemon a cluster that the test can stop. At full size, that is a node that is killed.
// Otherwise a proxy of the shared node refuses connections, which saves two starts of a node.
func stoppableSearch(t *testing.T, o *options) (kill, restart func() error) {
	t.Helper()
	if testplan.IsFullSize() || os.Getenv("LANTERNIST_ELASTICSEARCH_URL") != "" {
		stack := devstack.PrivateStack(t, servers.Options{Elasticsearch: &servers.ElasticsearchOptions{}})
		o.search = stack.Elasticsearch()
		return stack.KillElasticsearch, func() error { return stack.StartElasticsearch(t.Context()) }
	}
	proxy, err := faultproxy.New(strings.TrimPrefix(devstack.Elasticsearch(t).URL(), "http://"))
	check(t, err)
	t.Cleanup(func() { _ = proxy.Close() })
	o.toSearch = "http://" + proxy.Address()
	return proxy.Refuse, proxy.Heal
}

func retrying(s status) bool {
	for _, p := range s.Projectors {
		if p.State == "retrying" && p.Error != "" {
			return true
		}
	}
	return false
}

// writeAndReadCache changes an order that the traffic does not use, and reads it from Redis. It returns the time of the
// answer.
func (d *daemon) writeAndReadCache(conn *pgx.Conn, round int) time.Duration {
	t := d.in.t
	t.Helper()
	ctx := t.Context()
	note := fmt.Sprintf("outage round %d", round)
	_, err := conn.Exec(ctx, `INSERT INTO orders (id, customer_id, status, note) VALUES (-1, -1, 'placed', $1)
		ON CONFLICT (id) DO UPDATE SET note = excluded.note`, note)
	if err != nil {
		t.Fatal(err)
	}
	var token string
	if err := conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&token); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	a, err := d.in.readAfter("/v1/views/order_summary/-1", token, fromSink)
	took := time.Since(began)
	if err != nil || a.status != http.StatusOK {
		t.Fatalf("round %d: status %d %s %v", round, a.status, a.body, err)
	}
	if got := a.field(t, "note"); got != note {
		t.Fatalf("round %d: the note is %q, want %q", round, got, note)
	}
	return took
}

// slotState has the position and the retained log of the daemon's slot.
type slotState struct {
	confirmed int64 // bytes
	retained  int64 // bytes
}

func (s slotState) worse(other slotState) slotState {
	if other.retained > s.retained {
		return other
	}
	return s
}

func (in *installation) slotState() (s slotState) {
	in.t.Helper()
	ctx := context.WithoutCancel(in.t.Context())
	conn := in.database.Conn(ctx)
	defer conn.Close(ctx)
	err := conn.QueryRow(ctx, `SELECT (confirmed_flush_lsn - '0/0')::bigint, (pg_current_wal_lsn() - restart_lsn)::bigint
		FROM pg_replication_slots WHERE slot_name = $1`, in.slot).Scan(&s.confirmed, &s.retained)
	if err != nil {
		in.t.Fatal(err)
	}
	return s
}
