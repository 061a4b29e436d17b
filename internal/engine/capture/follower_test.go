package capture

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/internal/cluster"
	"github.com/lanternist/lanternist/migrations"
)

// pair returns a leader and a follower that has started before it.
func (w *world) pair() (leader, follower *node) {
	leader, follower = w.node("a"), w.node("b")
	follower.follow()
	leader.lead()
	return leader, follower
}

// takesOver makes a ready follower the leader, and the leader a follower. Neither may load a table.
func (n *node) takesOver(from *node, names ...string) {
	n.t.Helper()
	before := map[string]any{}
	for _, name := range names {
		before[name] = from.load(name)
	}
	begun := n.loads.Load() + from.loads.Load()
	from.follow()
	n.lead()
	from.equals(n, names...)
	for _, name := range names {
		if now := n.load(name); now != before[name] {
			n.t.Errorf("%s has the load at %s, and had the one at %s: its views would be rebuilt", name, now, before[name])
		}
	}
	if now := n.loads.Load() + from.loads.Load(); now != begun {
		n.t.Errorf("%d tables were loaded after the take-over", now-begun)
	}
}

func TestFollowerEqualsLeader(t *testing.T) {
	w := newWorld(t, "one", "two")
	w.create(600, "one", "two")
	stop := w.traffic(randomChange("one", "two"))
	a, b := w.pair()
	b.await(b.ready)
	w.db.Exec("UPDATE one SET note = repeat(note, 60)", // in parts
		"ALTER TABLE two ADD extra int DEFAULT 7; UPDATE two SET extra = 8 WHERE id < 50",
		"ALTER TABLE one RENAME note TO remark; ALTER TABLE two DROP note",
		"TRUNCATE two; INSERT INTO two (id, n) SELECT i, i FROM generate_series(1, 300) i")
	stop()
	a.equalsSource("one", "two")
	b.equals(a, "one", "two")
	b.takesOver(a, "one", "two")

	stop = w.traffic(randomChange("one", "two"))
	w.db.Exec("UPDATE one SET remark = 'short'")
	stop()
	a.equals(b, "one", "two")
	a.takesOver(b, "one", "two")
	a.equalsSource("one", "two")
}

func TestFollowerLoadsWhatTheLeaderLoads(t *testing.T) {
	w := newWorld(t, "rewritten", "removed", "replaced", "rekeyed")
	w.create(300, "rewritten", "removed", "replaced", "rekeyed", "added")
	a, b := w.pair()
	b.await(b.ready)
	removed, rewritten, replaced, rekeyed := a.definition("removed"), a.load("rewritten"), a.load("replaced"), a.load("rekeyed")
	stop := w.traffic(randomChange("rewritten", "removed", "added"))
	_, err := a.capture.Tables.Add(t.Context(), qualified("added"))
	check(t, err, a.capture.Tables.Remove(t.Context(), qualified("removed")))
	w.db.Exec("ALTER TABLE rewritten ALTER n TYPE bigint USING n + 1000", "DROP TABLE replaced",
		"ALTER TABLE rekeyed DROP CONSTRAINT rekeyed_pkey, ADD PRIMARY KEY (n); UPDATE rekeyed SET note = 'x' WHERE id < 9")
	w.create(20, "replaced")
	b.loaded("rewritten", rewritten)
	b.loaded("replaced", replaced)
	b.loaded("rekeyed", rekeyed)
	stop()
	w.tables = []string{"rewritten", "added", "replaced", "rekeyed"}
	a.equalsSource(w.tables...)
	b.equals(a, w.tables...)
	if _, begun, _ := b.open.Mirror.LoadState(removed.OID); begun {
		t.Error("the follower still has the removed table")
	}
	b.takesOver(a, w.tables...)
}

// While the follower is stopped, a table is removed, changed and added again. The journal has events of its earlier
// capture, whose rows no later event removes.
func TestFollowerThatMissedAHole(t *testing.T) {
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

func TestLeaderWithAnOutdatedLoad(t *testing.T) {
	w := newWorld(t, "one", "two")
	w.create(50, "one", "two")
	a, b := w.pair()
	b.await(b.ready)
	b.stop()
	one, two := a.load("one"), a.load("two")
	w.db.Exec("ALTER TABLE one ALTER n TYPE bigint USING n + 1000")
	one = a.loaded("one", one)
	a.follow()
	b.lead()
	b.loaded("one", one)
	b.equalsSource("one", "two")
	a.equals(b, "one", "two")
	if got := b.load("two"); got != two {
		t.Errorf("the unchanged table has the load at %s, and had the one at %s", got, two)
	}
}

func TestTakeOverDuringALoad(t *testing.T) {
	w := newWorld(t, "one")
	w.create(600, "one")
	stop := w.traffic(randomChange("one"))
	a, b := w.node("a"), w.node("b")
	a.cfg.Snapshot.Rate, b.cfg.Snapshot.Rate = 2, 2
	waits := func(n *node, why string) {
		t.Helper()
		n.await(func() error {
			if err := n.ready(); err == nil || !strings.Contains(err.Error(), why) {
				return fmt.Errorf("it waits for %q, want %q", err, why)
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

func TestFromAndToASingleDaemon(t *testing.T) {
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
	w.db.Exec("ALTER TABLE one ALTER n TYPE bigint USING n + 1000")
	second := a.loaded("one", first)
	a.stop()
	b.lead()
	b.loaded("one", second)
	b.equalsSource("one")
}

func TestFollowerAfterTheJournalWasTrimmed(t *testing.T) {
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

func TestFollowerAcrossAGapAndANewJournal(t *testing.T) {
	w := newWorld(t, "one")
	w.create(50, "one")
	a, b := w.pair()
	b.equals(a, "one")
	first := a.load("one")
	a.stop()
	b.await(func() error {
		_, err := w.conn.Exec(t.Context(), "SELECT pg_drop_replication_slot($1)", w.db.Name())
		return err
	})
	w.db.Exec("DELETE FROM one WHERE id < 10")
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

func TestFollowerDropsAnExcludedColumn(t *testing.T) {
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

func TestFollowerWithoutTheFeed(t *testing.T) {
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

func TestFollowerCopiesFolds(t *testing.T) {
	w := newWorld(t, "lanternist.events")
	_, err := migrations.Apply(t.Context(), w.conn)
	check(t, err)
	parsed, err := domain.ParseFolds("orders.yaml", []byte(`
fold: orders
category: order
columns: {items: integer}
on:
  order.grown: {items: "(state.items == null ? 0 : state.items) + 1"}
  order.gone: {delete: true}
`))
	check(t, err)
	w.folds, err = domain.CompileFolds(parsed, nil)
	check(t, err)
	appendOne := func(r *rand.Rand) string {
		return fmt.Sprintf(`SELECT lanternist.append('order-%d', -1, '[{"type": "order.%s"}]')`, r.IntN(40), []string{"grown", "grown", "grown", "gone"}[r.IntN(4)])
	}
	w.db.Exec(`SELECT lanternist.append('order-old' || i, -1, '[{"type": "order.grown"}]') FROM generate_series(1, 20) i`)
	stop := w.traffic(appendOne)
	a, b := w.pair()
	b.await(b.ready)
	first := a.load("orders")
	check(t, a.capture.Tables.Reload(t.Context(), w.tables))
	b.loaded("orders", first)
	stop()
	b.equals(a, "events", "orders")
	b.takesOver(a, "events", "orders")
	w.db.Exec(`SELECT lanternist.append('order-old1', -1, '[{"type": "order.grown"}]')`)
	a.equals(b, "events", "orders")
}

func TestFollowerDoesNotWaitForATableThatIsGone(t *testing.T) {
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
