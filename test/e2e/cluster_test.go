package e2e

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestCluster causes each kind of fault once in two nodes under traffic, and then runs all checks. causeClusterFaults
// has all combinations.
func TestCluster(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	r := newDrill(t, clusterOptions{ownState: true})
	for _, f := range slices.Concat([]clusterFault{leaderKilled, leaderReplaced}, cuts, []clusterFault{stateRestarted, clockChanged}) {
		if !t.Run(f.name, func(t *testing.T) {
			r.reportTo(t)
			r.cause(f, underTraffic)
		}) {
			return
		}
	}
	r.stepDownTo(r.follower())
	r.flows(r.nodes...)
	t.Log(r.judge())
	r.finish()
}

// TestClusterOnJetStream replaces a leader that stands still, and lets it continue.
func TestClusterOnJetStream(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	r := newDrill(t, clusterOptions{backend: onJetStream})
	r.cause(leaderReplaced, underTraffic)
	t.Log(r.judge())
	r.finish()
}

// eventIDs returns the ids of all events in the journal.
func (in *installation) eventIDs() (ids []string) {
	in.t.Helper()
	var page struct{ Events []lanternist.Event }
	check(in.t, in.get("/v1/events?limit=1000", &page))
	for _, e := range page.Events {
		ids = append(ids, e.ID)
	}
	return ids
}

// TestDiskLostWithStateInPostgres deletes all data of a single daemon whose journal is in Postgres.
func TestDiskLostWithStateInPostgres(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	c := installBooks(t, clusterOptions{
		alone: true, tables: []string{"public.jobs"},
		more: "events: {consumers: {work: {types: {jobs.created: }, queue: {key: data.after.owner, lease: 1h, attempts: 1}}}}\n",
	})
	c.database.Exec(jobsSchema)
	c.start()
	n, ctx, q := c.nodes[0], t.Context(), c.api().Queue("work")
	c.database.Exec("INSERT INTO jobs VALUES (1, 1), (2, 2), (3, 3), (4, 4)")
	check(t, q.Ack(ctx, pullJob(t, q, 1)))
	check(t, q.Nack(ctx, 0, "no address", pullJob(t, q, 2)))
	leased := pullJob(t, q, 3)
	c.reach()
	before := c.eventIDs()

	n.kill()
	check(t, os.RemoveAll(filepath.Join(n.dir, "data")))
	c.database.Exec("INSERT INTO jobs VALUES (5, 5)", "UPDATE books SET shelf_id = 1 + shelf_id % 4 WHERE id = 1")
	c.start()
	check(t, q.Ack(ctx, leased, pullJob(t, q, 4), pullJob(t, q, 5)))
	if got, err := q.Pull(ctx, lanternist.PullOptions{}); err != nil || len(got) > 0 {
		t.Errorf("pulled %v after the last job: %v", got, err)
	}
	n.want(t, 0, "no address", "deadletters", "list", "--projector", "queue.work")
	c.reach()
	if after := c.eventIDs(); len(before) != 4 || len(after) != 6 || !slices.Equal(after[:4], before) {
		t.Errorf("the events are %v, and were %v; want two more", after, before)
	}
	c.compare(booksTruth)

	second := n.elsewhere()
	second.environment = append(slices.Clone(n.environment), "LISTEN="+strings.TrimPrefix(second.base, "http://"))
	if d := second.start(); d.exit(readyWithin) == 0 || !strings.Contains(d.Log(), "cluster section") {
		t.Errorf("a second daemon ended with %d, and does not name the fix:\n%s", d.State().ExitCode(), d.Tail(5))
	}
	n.stop()
}

// TestClusterWithOutdatedFiles lets a node without a table and a view take over. It then runs only a node without the
// queue and the process. Neither may delete anything.
func TestClusterWithOutdatedFiles(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	c := installJobs(t, clusterOptions{})
	a, b := c.nodes[0], c.nodes[1]
	b.views = slices.Clone(b.views)
	b.drop("shelf")
	b.configure(b.configuration(), "public.shelves, ", "")
	c.start()
	c.database.Exec("INSERT INTO jobs VALUES (1, 1)")
	generations := c.reach()

	a.kill()
	c.database.Exec("UPDATE shelves SET name = 'Renamed' WHERE id = 2", "INSERT INTO jobs VALUES (2, 2)")
	c.reach()
	c.compare(booksTruth)
	b.stop()

	a.configure(a.configuration(), jobsSection, "")
	a.start()
	devstack.Eventually(t, readyWithin, func() error {
		a.last.alive()
		return a.shows("/v1/cluster", `"digest_differs":true`)
	})
	c.database.Exec("INSERT INTO jobs VALUES (3, 3)")
	b.start()
	c.leader(a)
	if code, stdout, stderr := b.run("step-down", "--to", a.name); code == 0 || !strings.Contains(stdout+stderr, "--adopt") {
		t.Errorf("step-down to a node with other settings: exit code %d\n%s%s", code, stdout, stderr)
	}
	if now := c.reach(); !maps.Equal(now, generations) {
		t.Errorf("the generations are %v, and were %v", now, generations)
	}
	c.compare(booksTruth)
	for id := range 3 {
		pullJobAtLast(t, a.api().Queue("work"), id+1) // the outdated node forwards the request
	}
	if wrong := c.wrongEffects(3); wrong != "" {
		t.Errorf("wrong effects: %s", wrong)
	}
}

// pullJobAtLast is pullJob for a cluster, whose leader may change during a pull. It acknowledges the message.
func pullJobAtLast(t *testing.T, q *lanternist.Queue, id int) {
	t.Helper()
	var messages []lanternist.Message
	devstack.Eventually(t, reachWithin, func() (err error) {
		if messages, err = q.Pull(t.Context(), lanternist.PullOptions{Limit: 1, Lease: 20 * time.Second, Wait: time.Second}); err != nil {
			return err
		}
		if len(messages) == 0 {
			return os.ErrNotExist
		}
		return q.Ack(t.Context(), messages...)
	})
	var key struct{ ID int }
	if err := json.Unmarshal(messages[0].Event.Key, &key); err != nil || key.ID != id {
		t.Fatalf("pulled %s, want job %d: %v", messages[0].Event.Subject, id, err)
	}
}
