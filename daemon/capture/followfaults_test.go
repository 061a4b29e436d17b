package capture

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

const byItself = "nothing: the nodes continue by themselves"

// While the follower is stopped, a table is removed, changed and added again. The journal has events of its earlier
// capture, whose rows no later event removes.
func TestFaultFollowerThatMissedAHole(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	faults.Cause(t, faults.Fault{
		ID: "follower-missed-removal", Area: "Mirror", Answer: byItself,
		Fault:   "a table is removed, changed and added again while a follower is stopped",
		Promise: "the follower loads that table again, and no other; it keeps no row of the earlier capture",
	})
	w := newWorld(t, "one", "two")
	w.create(50, "one", "two")
	a, b := w.pair()
	b.await(b.ready)
	b.stop()
	w.db.Exec("INSERT INTO one (id) VALUES (1000)")
	a.equalsSource("one")
	check(t, a.capture.Tables.Remove(t.Context(), qualified("one")))
	w.db.Exec("DELETE FROM one WHERE id > 40")
	_, err := a.capture.Tables.Add(t.Context(), qualified("one"))
	check(t, err)
	a.equalsSource("one")
	b.follow()
	b.equals(a, "one", "two")
	if got := b.loads.Load(); got != 3 {
		t.Errorf("the follower has loaded %d tables, want both and then one", got)
	}
}

func TestFaultTakeOverDuringALoad(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	faults.Cause(t, faults.Fault{
		ID: "take-over-during-load", Area: "Mirror", Answer: byItself,
		Fault:   "the leader restarts during its load, and a follower takes over during its own",
		Promise: "a node continues the ranges that it has; all mirrors get the rows of the source",
	})
	w := newWorld(t, "one")
	w.create(600, "one")
	stop := w.traffic(randomChange("one"))
	a, b := w.node("a"), w.node("b")
	a.cfg.Snapshot.Rate, b.cfg.Snapshot.Rate = 2, 2
	waits := func(n *node, why string) {
		t.Helper()
		n.await(func() error {
			if err := n.ready(); err == nil || !strings.Contains(err.Error(), why) {
				return fmt.Errorf("it waits for %q, want %q", fmt.Sprint(err), why)
			}
			return nil
		})
	}
	begun := func(n *node) {
		t.Helper()
		n.await(func() error {
			if _, begun, _ := n.open.Mirror.LoadState(n.definition("one").OID); !begun {
				return errors.New("the load has not begun")
			}
			return nil
		})
	}
	a.cfg.Snapshot.Session, b.cfg.Snapshot.Session = 1<<42, 1<<42 // so that the rate does not make the ranges small
	b.follow()
	a.lead()
	begun(a)
	waits(b, "the leader is loading public.one")

	// The leader continues its own load, and the follower has not finished its copy when it takes over.
	a.stop()
	a.cfg.Snapshot.Rate = 0
	a.lead()
	first := a.loaded("one", 0)
	if got := a.loads.Load(); got != 1 {
		t.Errorf("the leader has begun its load %d times", got)
	}
	begun(b)
	waits(b, "it is loading public.one")
	a.follow()
	b.stop()
	b.cfg.Snapshot.Rate = 0
	b.lead()
	b.loaded("one", first)
	stop()
	b.equalsSource("one")
	a.equals(b, "one")
}

func TestFaultFromAndToASingleDaemon(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	faults.Cause(t, faults.Fault{
		ID: "single-daemon-between-clusters", Area: "Mirror", Answer: byItself,
		Fault:   "a single daemon becomes a node, and later runs alone and loads a table again",
		Promise: "its mirror stays valid, and the mirrors that it has outdated are replaced",
	})
	w := newWorld(t, "one")
	w.create(50, "one")
	a, b := w.node("a"), w.node("b")
	section := a.cfg.Cluster
	a.cfg.Cluster = nil
	a.lead()
	first := a.loaded("one", 0)
	a.stop()

	// Only the mirror of the single daemon is ready, and its load stays valid.
	a.cfg.Cluster = section
	a.follow()
	b.follow()
	a.await(a.ready)
	b.await(func() error { return nil })
	if b.ready() == nil {
		t.Error("an empty mirror is ready")
	}
	a.lead()
	b.equals(a, "one")
	if got := b.load("one"); got != first {
		t.Errorf("the table has the load at %s, and had the one at %s", got, first)
	}

	// A single daemon stores no load numbers, so the other mirror is not valid afterwards.
	b.stop()
	a.stop()
	a.cfg.Cluster = nil
	a.lead()
	w.db.Exec("ALTER TABLE one ALTER n TYPE bigint USING n + 1000, DROP CONSTRAINT one_pkey, ADD PRIMARY KEY (id, n)")
	second := a.loaded("one", first)
	a.stop()
	b.lead()
	b.loaded("one", second)
	b.equalsSource("one")
}

func TestFaultFollowerAfterTheJournalWasTrimmed(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	faults.Cause(t, faults.Fault{
		ID: "follower-behind-journal", Area: "Mirror", Answer: byItself,
		Fault:   "the journal is trimmed while a follower does not read it",
		Promise: "the leader keeps what a live node needs; a node that returns too late loads all tables again",
	})
	w := newWorld(t, "one")
	w.create(50, "one")
	a, b := w.node("a"), w.node("b")
	a.cfg.Journal.Retention.Age = 1
	a.lead()
	b.follow()
	b.equals(a, "one")
	needs := b.follower.Needs()
	b.stop()
	trim := func(nodes ...cluster.Node) {
		t.Helper()
		w.roster.Store(&cluster.Roster{Nodes: nodes})
		a.await(func() error {
			if _, kept := a.open.Journal.Stats(t.Context()).Readers["node b"]; kept != nodes[0].Alive {
				return errors.New("the journal has not learned what the node needs")
			}
			return nil
		})
		for range 3 {
			w.db.Exec("UPDATE one SET n = n + 1")
			a.equalsSource("one")
		}
		a.open.Journal.Release(mirrorReader)
		check(t, a.open.Journal.Trim(t.Context()))
	}
	trim(cluster.Node{Name: "b", Needs: needs, Alive: true})
	b.follow()
	b.equals(a, "one")
	if got := b.loads.Load(); got != 1 {
		t.Errorf("the follower has loaded %d tables, although the leader kept what it needs", got)
	}
	b.stop()
	trim(cluster.Node{Name: "b", Needs: needs})
	b.follow()
	b.equals(a, "one")
	if got := b.loads.Load(); got != 2 {
		t.Errorf("the follower has loaded %d tables, want 2", got)
	}
}

func TestFaultFollowerAcrossAGapAndANewJournal(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	faults.Cause(t, faults.Fault{
		ID: "follower-across-gap", Area: "Mirror", Answer: byItself,
		Fault:   "a gap is accepted, and the journal is replaced, while a follower runs",
		Promise: "the follower opens its stores again and loads all tables",
	})
	w := newWorld(t, "one")
	w.create(50, "one")
	a, b := w.pair()
	b.equals(a, "one")
	first := a.load("one")
	a.stop()
	w.db.Exec("DELETE FROM one WHERE id < 10")
	b.await(func() error { // after a dropped slot, the table would be compared instead
		_, err := w.conn.Exec(t.Context(), `SELECT FROM pg_publication,
			pg_logical_slot_get_binary_changes($1, NULL, NULL, 'proto_version', '1', 'publication_names', pubname)`, w.db.Name())
		return err
	})
	a.leadWith(SetUpOptions{AcceptGap: true})
	second := a.loaded("one", first)
	a.equalsSource("one")
	b.equals(a, "one")
	if got, want := b.follower.Lineage().Gap, a.capture.source.Lineage().Gap; got != want || got == 0 {
		t.Errorf("the follower has the gap at %s, the leader at %s", got, want)
	}

	old := a.open.Journal.Identity()
	a.stop()
	open, err := a.openStores(t.Context(), func() cluster.Duty { return a.duty })
	check(t, err)
	check(t, open.ReplaceLog(t.Context(), old), open.Close())
	w.db.Exec("DELETE FROM one WHERE id < 20")
	a.leadWith(SetUpOptions{AcceptGap: true})
	a.loaded("one", second)
	a.equalsSource("one")
	b.equals(a, "one")
	if b.open.Journal.Identity() == old {
		t.Error("the follower has the old journal")
	}
}

func TestFaultFollowerDropsAnExcludedColumn(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	faults.Cause(t, faults.Fault{
		ID: "follower-excluded-column", Area: "Mirror", Answer: byItself,
		Fault:   "a column is excluded after a follower has loaded it",
		Promise: "the follower loads the table again without the column",
	})
	w := newWorld(t, "one")
	w.create(50, "one")
	a, b := w.pair()
	b.equals(a, "one")
	first := a.load("one")
	for _, n := range []*node{a, b} {
		n.stop()
		n.cfg.Source.ExcludeColumns = []string{"public.one.note"}
	}
	b.follow()
	a.lead()
	b.loaded("one", first)
	b.equals(a, "one")
	rows, err := rowsOf(t.Context(), b.open.Mirror, b.open.Registry.Versions(b.definition("one").OID)[0])
	check(t, err)
	for _, r := range rows {
		if strings.Contains(r, "note") {
			t.Fatalf("the follower has the excluded value in %q", r)
		}
	}
}

func TestFaultFollowerWithoutTheFeed(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	faults.Cause(t, faults.Fault{
		ID: "follower-without-feed", Area: "Mirror", Answer: byItself,
		Fault:   "a follower cannot reach the leader",
		Promise: "it loads its tables and follows the journal from the shared state",
	})
	w := newWorld(t, "one")
	w.create(50, "one")
	w.noFeed.Store(true)
	stop := w.traffic(randomChange("one"))
	a, b := w.pair()
	b.await(b.ready)
	stop()
	a.equalsSource("one")
	head := a.open.Journal.Head().Offset
	a.stop()
	b.await(func() error {
		if got := b.follower.Needs(); got != head {
			return fmt.Errorf("the follower needs the journal after %s, which ends at %s", got, head)
		}
		return b.ready()
	})
	b.lead()
	b.equalsSource("one")
}

func TestFaultFollowerDoesNotWaitForATableThatIsGone(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	faults.Cause(t, faults.Fault{
		ID: "follower-table-gone", Area: "Mirror", Answer: byItself,
		Fault:   "a captured table is dropped before a follower has loaded it",
		Promise: "the follower becomes ready with the other tables",
	})
	w := newWorld(t, "one", "two")
	w.create(50, "one", "two")
	a, b := w.node("a"), w.node("b")
	a.lead()
	a.equalsSource("one", "two")
	w.db.Exec("DROP TABLE two")
	b.follow()
	b.await(b.ready)
	b.equalsSource("one")
}

func TestFaultFollowerInANewEpoch(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	faults.Cause(t, faults.Fault{
		ID: "follower-new-epoch", Area: "Mirror", Answer: byItself,
		Fault:   "a standby of the source is promoted while a follower runs",
		Promise: "the follower opens its stores again with the new epoch, and no node loads a table",
	})
	t.Parallel()
	primary := devstack.PostgresServer(t, servers.PostgresOptions{Version: "17"})
	db := primary.Database()
	standby := primary.Standby(t)
	w := newWorldOn(t, db, "one")
	w.create(50, "one")
	a, b := w.pair()
	b.equals(a, "one")
	promoted, epoch := db.Same(standby), b.follower.Lineage().Epoch
	onStandby := promoted.Conn(t.Context())
	a.await(func() error {
		db.Exec("SELECT pg_log_standby_snapshot()", "UPDATE one SET n = n + 1 WHERE id = 1")
		return onStandby.QueryRow(t.Context(), "SELECT FROM pg_replication_slots WHERE synced AND NOT temporary AND invalidation_reason IS NULL").Scan()
	})
	a.stop()
	check(t, primary.Kill())
	standby.Promote()
	w.db, w.conn = promoted, onStandby
	a.configure("a")
	w.db.Exec("DELETE FROM one WHERE id > 40")
	a.lead()
	a.equalsSource("one")
	b.equals(a, "one")
	if got := b.follower.Lineage().Epoch; got == epoch || got != a.capture.source.Lineage().Epoch {
		t.Errorf("the follower has epoch %s, and had %s", got, epoch)
	}
	if got := a.loads.Load() + b.loads.Load(); got != 2 {
		t.Errorf("the nodes have loaded %d tables, want one each", got)
	}
}
