package e2e

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestClusterWithMistakes starts a follower with the leader's address, and then with another database as its sink. It
// then restarts all nodes with other settings, so that none leads.
func TestClusterWithMistakes(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	c := installBooks(t, clusterOptions{})
	a, b := c.nodes[0], c.nodes[1]
	a.start().ready()
	c.reach()
	right := slices.Clone(b.environment)
	address := a.environment[slices.IndexFunc(a.environment, func(v string) bool { return strings.HasPrefix(v, "ADDRESS=") })]
	for variable, want := range map[string]string{
		address: "node a has the same address",
		"VIEWS_URL=" + devstack.Postgres(t).URL(): "its postgres sink lacks view book",
	} {
		b.environment = append(slices.Clone(right), variable)
		b.start()
		devstack.Eventually(t, readyWithin, func() error { return a.shows("/v1/cluster", want) })
		if code, stdout, stderr := a.run("step-down", "--to", b.name); code == 0 || !strings.Contains(stdout+stderr, want) {
			t.Errorf("step-down with %s: exit code %d\n%s%s", variable, code, stdout, stderr)
		}
		b.stop()
	}
	a.stop()

	c.options.section = "timeout: 3s"
	c.writeFiles()
	a.start()
	devstack.Eventually(t, readyWithin, func() error { return a.shows("/v1/views/shelf/1", "Shelf 1") })
	check(t, a.shows("/v1/cluster", `"digest_differs":true`))
	a.stop()
}

// TestClusterRestored restores the state from a backup, as the manual describes. While a mirror is newer than the backup,
// accept-gap must not replace the restored journal.
func TestClusterRestored(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	c := installBooks(t, clusterOptions{
		ownState: true, settings: []string{exitAtGap}, tables: []string{"public.jobs"}, more: "events: {consumers: {work: {types: {jobs.created: }, queue: {key: data.after.owner}}}}\n",
	})
	c.database.Exec(jobsSchema)
	a := c.nodes[0]
	runAndStop := func(change string, moves int) {
		c.start()
		c.database.Exec(change)
		for range moves {
			c.moveBooks()
		}
		for _, n := range slices.Backward(c.nodes) {
			n.want(t, 0, "Nothing to do", "check")
			n.stop()
		}
	}
	runAndStop("INSERT INTO jobs VALUES (1, 1)", 1)
	backup := c.stateServer.Copy()
	runAndStop("INSERT INTO jobs VALUES (2, 1)", 8) // more batches are lost than are added later
	c.stateServer.Restore(backup, false)

	a.want(t, 2, "mirror-ahead", "source", "show")
	a.want(t, 0, "Accepted", "source", "accept-gap")
	c.start()
	gapCluster{c}.awaitRecovery(1)
	c.database.Exec("INSERT INTO jobs VALUES (3, 1)")
	var subjects []string
	q := a.api().Queue("work")
	devstack.Eventually(t, reachWithin, func() error {
		messages, err := q.Pull(t.Context(), lanternist.PullOptions{Limit: 1})
		if err == nil && len(messages) > 0 {
			if err = q.Ack(t.Context(), messages...); err == nil {
				subjects = append(subjects, messages[0].Event.Subject)
			}
		}
		if len(subjects) < 4 {
			return errors.Join(err, fmt.Errorf("the queue has delivered only %q", subjects))
		}
		return nil
	})
	if !strings.HasSuffix(subjects[0], "1") || subjects[1] != "lanternist.gap" || subjects[2] != subjects[1] || !strings.HasSuffix(subjects[3], "3") {
		t.Errorf("the queue has delivered %q, want job 1, the gap, that of its table, and job 3", subjects)
	}
	c.moveBooks()
	var s struct {
		Projectors []struct {
			Projector string
			Offset    event.Offset
		}
		Journal struct{ Head event.Offset }
	}
	check(t, a.get("/v1/status", &s))
	for _, p := range s.Projectors {
		if p.Offset > s.Journal.Head {
			t.Errorf("%s claims the offset %s, and the journal ends at %s", p.Projector, p.Offset, s.Journal.Head)
		}
	}
}
