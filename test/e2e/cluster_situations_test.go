package e2e

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// situation is what the leader is doing when a fault begins.
type situation struct {
	name, what string
	rebuilt    []string // views that may get a new generation
	// prepare changes the options of the cluster; may be nil.
	prepare func(*testing.T, *clusterOptions)
	// enter returns the leader when it is in the situation. If the leader waits there, proceed lets it continue.
	enter func(*drill) (leader *node, proceed func())
}

// underTraffic has the usual traffic of a drill.
var underTraffic = situation{name: "traffic", what: "under traffic", enter: func(r *drill) (*node, func()) {
	r.flows(r.nodes...)
	return r.leader(), nil
}}

// situations returns all situations. Each has a test that calls causeClusterFaults.
func situations() []situation {
	return []situation{
		{name: "idle", what: "while nothing is written", enter: func(r *drill) (*node, func()) { return r.leader(), nil }},
		{name: "busy", what: fmt.Sprintf("under %d transactions/s", drillBusyRate), enter: enterBusy},
		{name: "large-transaction", what: "with a part of a large transaction in the journal", enter: enterLargeTransaction,
			prepare: func(_ *testing.T, o *clusterOptions) { o.settings = append(o.settings, withSpool) }},
		firstLoad(),
		{name: "rebuild", what: "while a view is rebuilt", rebuilt: []string{"ledger"}, enter: enterRebuild(projectors.StepCatchingUp)},
		{name: "promotion", what: "while a generation is promoted", rebuilt: []string{"ledger"}, enter: enterRebuild(projectors.StepPromoting)},
	}
}

// The traffic of the situation busy. Among the processes of a cluster, one session gets too little processor time for
// this rate.
var (
	drillBusyRate     = testplan.Size(300, 1000) // transactions per second
	drillBusySessions = 10
	drillBusyRows     = 200
)

// busySession commits the transactions of one session, each at its time. The server does this itself, because clients
// do not reach the rate on a machine that also runs the cluster. Only the last commit waits for the disk.
const busySession = `DO $$
DECLARE
	began timestamptz := clock_timestamp();
	own int := %d; sessions int := %d; rate int := %d; size int := %d; total int := %d * rate;
BEGIN
	FOR n IN own..total - 1 BY sessions LOOP
		PERFORM pg_sleep_until(began + n * interval '1 s' / rate);
		UPDATE busy SET serial = serial + 1 WHERE id = 1 + n %% size;
		PERFORM set_config('synchronous_commit', (n + sessions >= total)::text, true);
		COMMIT;
	END LOOP;
END $$`

// enterBusy adds 1,000 transactions per second to the usual traffic, from a second before the fault until five seconds
// after its begin. That includes the take-over.
func enterBusy(r *drill) (*node, func()) {
	r.useTable("busy", drillBusyRows)
	t, conns := r.t, make([]*pgx.Conn, drillBusySessions)
	for i := range conns {
		conns[i] = r.database.Conn(t.Context())
		t.Cleanup(func() { _ = conns[i].Close(context.Background()) }) // nothing is open in it
	}
	r.flows(r.nodes...)
	leader := r.leader()
	commit := func(seconds int) {
		began := time.Now()
		var sessions sync.WaitGroup
		for i, conn := range conns {
			sessions.Go(func() {
				sql := fmt.Sprintf(busySession, i, drillBusySessions, drillBusyRate, drillBusyRows, seconds)
				if _, err := conn.Exec(t.Context(), sql); err != nil {
					t.Error(err)
				}
			})
		}
		sessions.Wait()
		t.Logf("%.0f transactions/s for %d s", float64(seconds*drillBusyRate)/time.Since(began).Seconds(), seconds)
	}
	commit(1)
	var writing sync.WaitGroup
	t.Cleanup(writing.Wait)
	r.ledger.gate.RLock() // so that the judge waits for the last commit
	writing.Go(func() {
		defer r.ledger.gate.RUnlock()
		commit(5)
	})
	return leader, nil
}

// useTable adds a table unless it exists, and waits until all nodes have it.
func (r *drill) useTable(name string, rows int) {
	r.t.Helper()
	if r.truth[name] == "" {
		r.addTable(name, rows)
		r.leader().apply("--wait")
		r.steady()
		r.reach()
	}
}

// addTable creates a table like the ledger with some rows, and adds it and its view to the files of all nodes.
func (r *drill) addTable(name string, rows int) {
	r.t.Helper()
	r.database.Exec(fmt.Sprintf(`CREATE TABLE %[1]s (LIKE ledger INCLUDING ALL);
		INSERT INTO %[1]s SELECT n, 0, repeat(md5(n::text), 6) FROM generate_series(1, %[2]d) n`, name, rows))
	r.options.tables = append(r.options.tables, "public."+name)
	r.options.views[name] = inAllSinks(fmt.Sprintf("view: %[1]s\nfrom: public.%[1]s\nfields: {id: , serial: }\nsearch:\ncache:\n", name))
	r.truth[name] = "SELECT id::text, jsonb_build_object('id', id, 'serial', serial) FROM " + name
	r.writeFiles()
}

// apply applies the files of a node. It tries again if the leader changes meanwhile.
func (n *node) apply(args ...string) {
	n.t.Helper()
	devstack.Eventually(n.t, readyWithin, func() error { return n.succeeds(append([]string{"apply"}, args...)...) })
}

// enterLargeTransaction holds the leader when it has appended the first of about 15 batches of a transaction.
func enterLargeTransaction(r *drill) (*node, func()) {
	const place = "ingest/journaled"
	r.useTable("bulk", 2000)
	leader := r.holdLeader(place, func(*node) { r.database.Exec("UPDATE bulk SET serial = serial + 1") })
	r.noise()
	return leader, func() { leader.unhold(place) }
}

// firstLoad adds a table for each fault. The leader waits when it has its snapshot and begins to copy the table, and
// some rows change meanwhile.
func firstLoad() situation {
	var (
		mu     sync.Mutex
		table  string // the first COPY of it is held
		copies = make(chan struct{}, 1)
		open   chan struct{}
	)
	return situation{name: "first-load", what: "during the first load of a table", prepare: func(t *testing.T, o *clusterOptions) {
		o.source = newGate(t, o.database, func(copied string) bool {
			mu.Lock()
			held, until := copied == table, open
			if held {
				table = ""
			}
			mu.Unlock()
			if held {
				copies <- struct{}{}
				select {
				case <-until:
				case <-t.Context().Done():
				}
			}
			return false
		}).url(o.database)
	}, enter: func(r *drill) (*node, func()) {
		r.flows(r.nodes...)
		name, until := fmt.Sprint("added_", len(r.options.tables)), make(chan struct{})
		mu.Lock()
		table, open = name, until
		mu.Unlock()
		r.addTable(name, 100)
		r.leader().apply()
		select {
		case <-copies:
		case <-time.After(readyWithin):
			r.t.Fatalf("%s is not being copied", name)
		}
		r.database.Exec(fmt.Sprintf("UPDATE %[1]s SET serial = 1 WHERE id %% 3 = 0; DELETE FROM %[1]s WHERE id %% 7 = 0", name))
		return r.leader(), func() { close(until) }
	}}
}

// enterRebuild holds the leader at a step of a rebuild of the ledger. Each call uses the next sink.
func enterRebuild(step projectors.Step) func(*drill) (*node, func()) {
	calls := 0
	return func(r *drill) (*node, func()) {
		sinks := slices.Sorted(maps.Keys(r.sinks()))
		calls++
		return atRebuildStep(sinks[calls%len(sinks)], step)(r)
	}
}

// atRebuildStep holds the leader at a step of a rebuild of the ledger in one sink.
func atRebuildStep(sink string, step projectors.Step) func(*drill) (*node, func()) {
	return atPoint(fmt.Sprintf("ledger.%s/rebuild/%s", sink, step), rebuildLedger(sink))
}

func rebuildLedger(sink string) func(*node) {
	return func(n *node) {
		devstack.Eventually(n.t, readyWithin, func() error {
			a, err := n.ask(http.MethodPost, "/v1/views/ledger/rebuild", url.Values{"sink": {sink}})
			if err == nil && a.status >= http.StatusMultipleChoices {
				err = fmt.Errorf("rebuild: %d %s", a.status, a.body)
			}
			return err
		})
	}
}

// atPoint holds the leader at a fault point, under traffic. provoke makes a node reach the point; may be nil.
func atPoint(place string, provoke func(*node)) func(*drill) (*node, func()) {
	return func(r *drill) (*node, func()) {
		r.flows(r.nodes...)
		leader := r.holdLeader(place, provoke)
		return leader, func() { leader.unhold(place) }
	}
}

// inTakeOver makes the follower the leader, and holds it at a fault point of its start.
func inTakeOver(place string) func(*drill) (*node, func()) {
	return func(r *drill) (*node, func()) {
		r.flows(r.nodes...)
		next := r.follower()
		next.hold(place)
		r.stepDownTo(next)
		next.held(place)
		return next, func() { next.unhold(place) }
	}
}
