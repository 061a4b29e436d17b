package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	clusterPromise = "The journal has each transaction once, documents equal their SQL, no read with a token is old, no acknowledged " +
		"message returns, each SQL step takes effect once, and the archive verifies. Nodes that reach the sinks answer all reads without a token."
	clusterAnswer = "nothing: another node takes the duties, or the leader continues"
)

func TestFaultClusterIdle(t *testing.T) {
	testplan.Subject(t, "cluster/idle")
	causeClusterFaults(t, "idle")
}

func TestFaultClusterBusy(t *testing.T) {
	testplan.Subject(t, "cluster/busy")
	causeClusterFaults(t, "busy")
}

func TestFaultClusterLargeTransaction(t *testing.T) {
	testplan.Subject(t, "cluster/transaction")
	causeClusterFaults(t, "large-transaction")
}

func TestFaultClusterFirstLoad(t *testing.T) {
	testplan.Subject(t, "cluster/load")
	causeClusterFaults(t, "first-load")
}

func TestFaultClusterRebuild(t *testing.T) {
	testplan.Subject(t, "cluster/rebuild")
	causeClusterFaults(t, "rebuild")
}

func TestFaultClusterPromotion(t *testing.T) {
	testplan.Subject(t, "cluster/promotion")
	causeClusterFaults(t, "promotion")
}

// heavyDrill starts a drill with all sinks, and with servers for the state that it can stop.
func heavyDrill(t *testing.T, backend string, s situation) *drill {
	t.Helper()
	// A slot waits for the open transactions of all databases, and those of a stopped node stay open.
	source := devstack.PostgresServer(t, servers.PostgresOptions{}).Database()
	o := clusterOptions{backend: backend, servers: 3, ownState: true, search: true, database: source}
	if s.prepare != nil {
		s.prepare(t, &o)
	}
	return newDrill(t, o)
}

// causeClusterFaults causes each fault in one situation. Each backend has one cluster, which gets the faults in turn.
// Two processors carry the traffic of only two such clusters, so the caller must not be parallel.
func causeClusterFaults(t *testing.T, name string) {
	for _, backend := range []string{inPostgres, onJetStream} {
		t.Run(backend, func(t *testing.T) {
			t.Parallel()
			all := situations()
			s := all[slices.IndexFunc(all, func(s situation) bool { return s.name == name })]
			r := heavyDrill(t, backend, s)
			r.flows(r.nodes...)
			r.judge()
			for _, f := range clusterFaults(backend) {
				r.try(f.name, fmt.Sprintf("cluster-%s-%s-%s", backend, s.name, f.name), f, s)
			}
			if !t.Failed() {
				r.finish()
			}
		})
	}
}

// try causes a fault in a subtest, and then runs all checks.
func (r *drill) try(name, id string, f clusterFault, s situation) {
	damaged := r.t.Failed()
	r.t.Run(name, func(t *testing.T) {
		if damaged {
			t.Skip("an earlier fault of this cluster has failed, and this one would be judged by its damage")
		}
		result := faults.Cause(t, faults.Fault{
			ID: id, Area: "Process", Promise: clusterPromise, Answer: clusterAnswer,
			Fault: fmt.Sprintf("%s %s (cluster, %s)", f.what, s.what, r.options.backend),
		})
		r.reportTo(t)
		result.Recovered(r.cause(f, s))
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
		for point := range strings.FieldsSeq(points[part]) {
			add(part+"/"+point, nil)
		}
		return all
	}
	for point := range strings.FieldsSeq("write wrote round/written checkpoint/saving checkpoint/saved") {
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

// Only the ingest writes the journal, so only its points are tested on both backends.
func TestFaultClusterPointsOfIngest(t *testing.T) {
	testplan.Subject(t, "cluster/points")
	stopAtPoints(t, "postgres-ingest", "jetstream-ingest")
}

func TestFaultClusterPointsInPostgres(t *testing.T) {
	testplan.Subject(t, "cluster/points")
	stopAtPoints(t, "postgres-process", "postgres-postgres")
}

func TestFaultClusterPointsOfOtherSinks(t *testing.T) {
	testplan.Subject(t, "cluster/sinks")
	stopAtPoints(t, "postgres-cache", "postgres-search")
}

// stopAtPoints stops the leader at each fault point until another node has replaced it and has written. The old leader
// then continues at that point. Each name has a backend and a part, and gets its own cluster.
func stopAtPoints(t *testing.T, names ...string) {
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			backend, part, _ := strings.Cut(name, "-")
			r := heavyDrill(t, backend, underTraffic)
			for _, s := range faultPoints(part) {
				point := notInID.ReplaceAllString(s.name, "-")
				r.try(point, "cluster-"+backend+"-stopped-at-"+point, leaderReplaced, s)
			}
			if !t.Failed() {
				r.finish()
			}
		})
	}
}

// TestFaultClusterHungLeader makes the ingest of a leader hang. While that loads a table, no other node is ready.
// It is not parallel: the old leader exits if its ingest still hangs 15 s after it has stepped down.
func TestFaultClusterHungLeader(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	loading := firstLoad()
	r := heavyDrill(t, inPostgres, loading)
	for _, s := range []situation{underTraffic, loading} {
		r.try(s.name, "cluster-hung-"+s.name, leaderHung, s)
	}
	if !t.Failed() {
		r.finish()
	}
}

// TestFaultClusterCutInsideAWrite leaves a transaction of the leader open in the Postgres sink, which is in the source's
// server. The other node must load the new table to become ready, and its snapshot waits for that transaction.
func TestFaultClusterCutInsideAWrite(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	loading := firstLoad()
	r := heavyDrill(t, inPostgres, loading)
	r.try(loading.name, "cluster-cut-inside-write", clusterFault{
		what: "The leader loses the sinks inside a transaction", moves: "view/ledger",
		begin: func(r *drill, n *node) func() {
			conn := r.database.Conn(t.Context())
			_, err := conn.Exec(t.Context(), fmt.Sprintf("SET application_name = '%s'; BEGIN; SELECT pg_current_xact_id()", cluster.ApplicationName(r.slot, n.name)))
			check(r.t, err)
			n.cut(toSinks)
			return func() {
				conn.Close(t.Context())
				n.heal()
			}
		},
	}, loading)
	if !t.Failed() {
		r.finish()
	}
}

// TestFaultClusterFirstStart kills the leader while it loads the tables of a new deployment.
func TestFaultClusterFirstStart(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	t.Parallel()
	for _, backend := range []string{inPostgres, onJetStream} {
		t.Run(backend, func(t *testing.T) {
			faults.Cause(t, faults.Fault{
				ID: "cluster-" + backend + "-first-start", Area: "Process", Answer: clusterAnswer,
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
