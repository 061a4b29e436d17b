package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/faults"
	"github.com/lanternist/lanternist/projectors"
)

const (
	clusterPromise = "The journal has each transaction once, documents equal their SQL, no read with a token is old, no acknowledged " +
		"message returns, each SQL step takes effect once, and the archive verifies. Nodes that reach the sinks answer all reads without a token."
	clusterAnswer = "nothing: another node takes the duties, or the leader continues"
)

// clustersAtOnce is how many clusters have traffic at the same time.
const clustersAtOnce = 2

// TestFaultCluster causes each fault in each situation, on both backends. Each backend and situation has one cluster,
// which gets the faults in turn. When it only waits for the end of its last fault, the next cluster starts.
func TestFaultCluster(t *testing.T) {
	if !faults.Heavy() {
		t.Skipf("heavy: set %s=all", faults.VariableSize)
	}
	turns := make(chan struct{}, clustersAtOnce)
	var backends sync.WaitGroup
	for _, backend := range []string{inPostgres, onJetStream} {
		backends.Go(func() {
			t.Run(backend, func(t *testing.T) {
				var clusters sync.WaitGroup
				for _, s := range situations() {
					clusters.Go(func() {
						t.Run(s.name, func(t *testing.T) {
							turns <- struct{}{}
							next := sync.OnceFunc(func() { <-turns })
							defer next()
							causeClusterFaults(t, backend, s, next)
						})
					})
				}
				clusters.Wait()
			})
		})
	}
	backends.Wait()
}

// heavyDrill starts a drill with all sinks, and with servers for the state that it can stop.
func heavyDrill(t *testing.T, backend string, s situation) *drill {
	t.Helper()
	// A slot waits for the open transactions of all databases, and those of a stopped node stay open.
	source := devstack.PostgresServer(t, devstack.PostgresOptions{}).Database()
	o := clusterOptions{backend: backend, servers: 3, ownState: true, search: true, database: source}
	if s.prepare != nil {
		s.prepare(t, &o)
	}
	return newDrill(t, o)
}

// causeClusterFaults causes all faults in one situation. It calls next when only the long wait remains.
func causeClusterFaults(t *testing.T, backend string, s situation, next func()) {
	r := heavyDrill(t, backend, s)
	r.flows(r.nodes...)
	r.judge()
	for _, f := range clusterFaults(backend) {
		var idle func()
		if f.lasts >= longPause {
			idle = next
		}
		r.try(f.name, fmt.Sprintf("cluster-%s-%s-%s", backend, s.name, f.name), f, s, idle)
	}
	if !t.Failed() {
		r.finish()
	}
}

// try causes a fault in a subtest, and then runs all checks.
func (r *drill) try(name, id string, f clusterFault, s situation, idle func()) {
	damaged := r.t.Failed()
	r.t.Run(name, func(t *testing.T) {
		if damaged {
			t.Skip("an earlier fault of this cluster has failed, and this one would be judged by its damage")
		}
		result := faults.Cause(t, faults.Fault{
			ID: id, Area: "Process", Heavy: true, Promise: clusterPromise, Answer: clusterAnswer,
			Fault: fmt.Sprintf("%s %s (cluster, %s)", f.what, s.what, r.options.backend),
		})
		r.reportTo(t)
		result.Recovered(r.cause(f, s, idle))
		result.Notef("%s", r.judge(s.rebuilt...))
	})
}

// faultPoints returns a situation for each fault point of a part: the ingest, the processes, or a sink.
func faultPoints(part string) (all []situation) {
	add := func(place string, provoke func(*node), rebuilt ...string) {
		all = append(all, situation{name: place, what: "at the fault point " + place, rebuilt: rebuilt, enter: atPoint(place, provoke)})
	}
	points := map[string]string{
		"ingest":  "staged append journaled mirrored acknowledge acknowledged",
		"process": "decided advanced leased called",
	}
	if points[part] != "" {
		for _, point := range strings.Fields(points[part]) {
			add(part+"/"+point, nil)
		}
		return all
	}
	for _, point := range strings.Fields("write wrote round/written checkpoint/saving checkpoint/saved") {
		add("ledger."+part+"/"+point, nil)
	}
	for _, point := range []string{"fencing", "fenced"} {
		place := "ledger." + part + "/fence/" + point
		all = append(all, situation{name: place, what: "at the fault point " + place, enter: inTakeOver(place)})
	}
	for _, step := range projectors.KindRebuild.Steps() {
		add(fmt.Sprintf("ledger.%s/rebuild/%s", part, step), rebuildLedger(part), "ledger")
	}
	for _, place := range map[string][]string{"cache": {"cache/retire/marked", "cache/retire/emptied"}, "search": {"search/promote/refreshed"}}[part] {
		add(place, rebuildLedger(part), "ledger")
	}
	return all
}

var notInID = regexp.MustCompile(`[^a-z0-9]+`)

// TestFaultClusterPoints stops the leader at each fault point until another node has replaced it and has written. The
// old leader then continues at that point. Only the ingest writes the journal, so only it runs on both backends.
func TestFaultClusterPoints(t *testing.T) {
	if !faults.Heavy() {
		t.Skipf("heavy: set %s=all", faults.VariableSize)
	}
	for _, name := range strings.Fields("postgres-ingest jetstream-ingest postgres-process postgres-postgres postgres-cache postgres-search") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			backend, part, _ := strings.Cut(name, "-")
			r := heavyDrill(t, backend, underTraffic)
			for _, s := range faultPoints(part) {
				point := notInID.ReplaceAllString(s.name, "-")
				r.try(point, "cluster-"+backend+"-stopped-at-"+point, leaderReplaced, s, nil)
			}
			if !t.Failed() {
				r.finish()
			}
		})
	}
}

// TestFaultClusterHungLeader makes the ingest of a leader hang. While that loads a table, no other node is ready.
func TestFaultClusterHungLeader(t *testing.T) {
	if !faults.Heavy() {
		t.Skipf("heavy: set %s=all", faults.VariableSize)
	}
	t.Parallel()
	loading := firstLoad()
	r := heavyDrill(t, inPostgres, loading)
	for _, s := range []situation{underTraffic, loading} {
		r.try(s.name, "cluster-hung-"+s.name, leaderHung, s, nil)
	}
	if !t.Failed() {
		r.finish()
	}
}

// TestFaultClusterFirstStart kills the leader while it loads the tables of a new deployment.
func TestFaultClusterFirstStart(t *testing.T) {
	for _, backend := range []string{inPostgres, onJetStream} {
		t.Run(backend, func(t *testing.T) {
			faults.Cause(t, faults.Fault{
				ID: "cluster-" + backend + "-first-start", Area: "Process", Heavy: true, Answer: clusterAnswer,
				Fault:   "The leader of a new cluster is killed before it has loaded the tables (" + backend + ")",
				Promise: "The other node loads the tables and builds the views.",
			})
			t.Parallel()
			database := devstack.Postgres(t)
			g := newGate(t, database, func(table string) bool { return table == "books" })
			c := installBooks(t, clusterOptions{backend: backend, database: database, source: g.url(database)})
			for _, n := range c.nodes {
				n.start()
			}
			g.waits("books")
			c.database.Exec("UPDATE books SET title = 'Newer' WHERE id = 3; DELETE FROM books WHERE id = 4")
			first := c.leader()
			first.kill()
			g.release()
			c.leader()
			c.reach()
			c.compare(booksTruth)
			first.start()
			c.steady()
		})
	}
}
