package e2e

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

// runsOn waits until a node holds the duty of a view.
func (c *testCluster) runsOn(view string, n *node) {
	c.t.Helper()
	devstack.Eventually(c.t, readyWithin, func() error {
		if holder := c.holder("view/" + view); holder != n {
			return fmt.Errorf("view %s runs on node %s, want %s", view, holder.name, n.name)
		}
		return nil
	})
}

// moveBooks changes both views of installBooks, and compares their documents. It returns the live generations.
func (c *testCluster) moveBooks() map[string]int {
	c.t.Helper()
	c.database.Exec("UPDATE books SET shelf_id = 1 + shelf_id % 4, title = title || '.' WHERE id % 3 = 0")
	generations := c.reach()
	c.compare(booksTruth)
	return generations
}

// wantGenerations is moveBooks for a cluster that must not have built anything.
func (c *testCluster) wantGenerations(want map[string]int) {
	c.t.Helper()
	if now := c.moveBooks(); !maps.Equal(now, want) {
		c.t.Errorf("the generations are %v, want %v", now, want)
	}
}

// TestClusterViews moves a view to its preferred node, changes it there, and kills that node.
func TestClusterViews(t *testing.T) {
	t.Parallel()
	c := installBooks(t, clusterOptions{section: "views: {shelf: b}"})
	a, b := c.nodes[0], c.nodes[1]
	c.start()
	c.stepDownTo(a)
	generations := c.reach()
	c.runsOn("shelf", b)
	c.wantGenerations(generations)
	a.write("shelf.sql", []byte(`SELECT id, name, (SELECT coalesce(json_agg(b ORDER BY id), '[]')
		FROM (SELECT id, title FROM books WHERE shelf_id = shelves.id) b) AS books FROM shelves WHERE id > 1`))
	a.want(t, 3, "0 missing, 1 extra, 0 different", "verify", "shelf", "--query", filepath.Join(a.dir, "shelf.sql"))

	// Only the files of the node that is asked have the change.
	b.put("shelf", strings.Replace(string(inAllSinks(shelfView)), "name: {as: keyword}", "name: {as: text}", 1))
	b.apply("--wait")
	c.runsOn("shelf", b)
	changed := c.moveBooks()
	if changed["shelf.postgres"] <= generations["shelf.postgres"] || changed["book.postgres"] != generations["book.postgres"] {
		t.Errorf("the generations are %v, and were %v; want a new one only of shelf", changed, generations)
	}

	b.kill()
	c.runsOn("shelf", a)
	c.wantGenerations(changed)
	a.stop()
}

// TestFaultClusterViews causes the rarer changes of a view that runs on a follower.
func TestFaultClusterViews(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	faults.Cause(t, faults.Fault{
		ID: "cluster-views-change", Area: "Process",
		Fault:   "A view changes while it runs on a follower",
		Promise: "The node that has the view follows the change.",
		Answer:  "`lanternist apply`",
	})
	c := installBooks(t, clusterOptions{nodes: 3, section: "views: {shelf: b}", settings: []string{evolve}})
	a, b, third := c.nodes[0], c.nodes[1], c.nodes[2]
	c.start()
	c.stepDownTo(a)
	c.runsOn("shelf", b)

	a.want(t, 0, "", "rebuild", "shelf")
	a.want(t, 0, "", "verify", "shelf")
	generations := c.moveBooks()

	t.Log("a new leader leaves the view where it is")
	c.stepDownTo(third)
	c.runsOn("shelf", b)
	c.wantGenerations(generations)
	c.steady()

	t.Log("a changed table")
	c.database.Exec("ALTER TABLE shelves ADD floor int", "UPDATE shelves SET floor = id")
	c.wantGenerations(generations)
	c.runsOn("shelf", b)
	c.database.Exec("ALTER TABLE shelves RENAME name TO label", "UPDATE shelves SET floor = 0")
	c.runsOn("shelf", third)
	c.database.Exec("ALTER TABLE shelves RENAME label TO name", "UPDATE shelves SET floor = 1")
	c.runsOn("shelf", b)
	c.wantGenerations(generations)

	t.Log("an inheriting table")
	c.database.Exec("CREATE TABLE old_shelves () INHERITS (shelves)")
	c.runsOn("shelf", third)
	devstack.Eventually(t, readyWithin, func() error { return b.shows("/v1/status", "lacks the rows of public.old_shelves") })
	c.database.Exec("DROP TABLE old_shelves")
	c.runsOn("shelf", b)
	c.wantGenerations(generations)

	t.Log("the leader cannot reach the holder")
	b.cut(fromNodes)
	c.runsOn("shelf", third)
	b.heal()
	c.runsOn("shelf", b)
	c.wantGenerations(generations)

	t.Log("another placement")
	c.options.section = "views: {shelf: a, book: b}"
	c.writeFiles()
	a.want(t, 0, "view shelf moves to node a", "apply", "--wait")
	c.runsOn("shelf", a)
	c.runsOn("book", b)
	c.wantGenerations(generations)

	t.Log("a removed view")
	b.views = slices.Clone(b.views)
	b.drop("book")
	b.want(t, 2, "there is no view book", "apply")
	b.configure(b.configuration(), ", book: b", "")
	b.last.signal(syscall.SIGHUP)
	devstack.Eventually(t, readyWithin, func() error {
		if keys := c.redisKeys(c.cachePrefix + "{book}"); len(keys) > 1 { // the term stays
			return fmt.Errorf("the view has the keys %v", keys)
		}
		return nil
	})
	c.views = []string{"shelf"}
	c.steady()
	c.moveBooks()
}

// TestFaultClusterSettings changes the settings of a cluster in each of the three ways.
func TestFaultClusterSettings(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	faults.Cause(t, faults.Fault{
		ID: "cluster-settings-change", Area: "Process",
		Fault:   "The nodes of a cluster get other settings",
		Promise: "The cluster takes the new settings, and a node whose settings differ reports that.",
		Answer:  "`lanternist apply`, or a restart",
	})
	const queue = "events: {consumers: {work: {types: {books.updated: }, queue: {}}}}\n"
	c := installBooks(t, clusterOptions{})
	a, b := c.nodes[0], c.nodes[1]
	c.start()
	c.stepDownTo(a)
	differs := func(n *node) {
		t.Helper()
		devstack.Eventually(t, readyWithin, func() error { return n.shows("/v1/cluster", `"digest_differs":true`) })
	}

	t.Log("apply")
	a.write("lanternist.yaml", []byte(a.configuration()+queue))
	b.want(t, 2, "differ in events.consumers.work", "apply")
	a.apply("--wait")
	differs(b)
	b.write("lanternist.yaml", []byte(a.configuration()))
	c.steady()
	generations := c.reach()

	t.Log("step-down --adopt")
	b.stop()
	b.configure(b.configuration(), "backoff_max: 1s", "backoff_max: 1s, keep_generations: 2")
	b.start()
	differs(b)
	c.stepDownTo(b, "--adopt")
	c.wantGenerations(generations)

	t.Log("all nodes were restarted")
	a.stop()
	b.stop()
	a.configure(a.configuration(), "backoff_max: 1s", "backoff_max: 1s, keep_generations: 3")
	a.start()
	differs(a)
	a.want(t, 0, "", "step-down", "--to", a.name, "--adopt")
	c.wantGenerations(generations)

	t.Log("run --adopt")
	b.views = slices.Clone(b.views)
	b.drop("book")
	script := filepath.Join(t.TempDir(), "adopt")
	check(t, os.WriteFile(script, fmt.Appendf(nil, "#!/bin/sh\nexec '%s' \"$@\" --adopt\n", b.binary), 0o700))
	b.binary = script
	b.refuses(b.start(), "--adopt is refused while node a leads")
	a.stop()
	b.start().ready()
	c.views = []string{"shelf"}
	if now := c.moveBooks(); now["book.cache"] != 0 || now["shelf.cache"] != generations["shelf.cache"] {
		t.Errorf("the generations are %v, and were %v; want only those of shelf", now, generations)
	}
}
