package capture

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/mirror"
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
	all := []string{"one", "two", "three"}
	w := newWorld(t, all...)
	w.create(600, all...)
	stop := w.traffic(randomChange(all...))
	a, b := w.pair()
	b.await(b.ready)
	w.db.Exec("UPDATE one SET note = repeat(note, 60)", // in parts
		"ALTER TABLE two ADD extra int DEFAULT 7; UPDATE two SET extra = 8 WHERE id < 50",
		"ALTER TABLE one RENAME note TO remark; ALTER TABLE two DROP note",
		"TRUNCATE three; INSERT INTO three (id, n) SELECT i, i FROM generate_series(1, 300) i")
	stop()
	a.equalsSource(all...)
	b.equals(a, all...)
	b.takesOver(a, all...)

	stop = w.traffic(randomChange(all...))
	w.db.Exec("UPDATE one SET remark = 'short'")
	stop()
	a.equals(b, all...)
	a.takesOver(b, all...)
	a.equalsSource(all...)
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
	b.loaded("replaced", replaced)
	b.loaded("rekeyed", rekeyed)
	stop()
	w.tables = []string{"rewritten", "added", "replaced", "rekeyed"}
	a.equalsSource(w.tables...)
	b.equals(a, w.tables...)
	if b.load("rewritten") != rewritten {
		t.Error("the follower has loaded a table whose differences are in the journal")
	}
	if _, begun, _ := b.open.Mirror.LoadState(removed.OID); begun {
		t.Error("the follower still has the removed table")
	}
	b.takesOver(a, w.tables...)
}

func TestLeaderWithAnOutdatedLoad(t *testing.T) {
	w := newWorld(t, "one", "two")
	w.create(50, "one", "two")
	a, b := w.pair()
	b.await(b.ready)
	b.stop()
	one, two := a.load("one"), a.load("two")
	w.db.Exec("ALTER TABLE one ALTER n TYPE bigint USING n + 1000, DROP CONSTRAINT one_pkey, ADD PRIMARY KEY (id, n)")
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

func TestFollowerWithALoadUnderAnotherKey(t *testing.T) {
	w := newWorld(t, "one")
	w.create(50, "one")
	a, b := w.pair()
	b.await(b.ready)
	b.stop()
	check(t, b.set(nil, nil))
	open, err := b.openStores(t.Context(), cluster.ReadOnly)
	check(t, err)
	other := *a.definition("one")
	other.Key = []int{0, 1}
	check(t, open.Mirror.DropTable(other.OID), open.Mirror.StartLoad(&other, []mirror.LoadRange{{}}), open.Close())
	b.follow()
	b.equals(a, "one")
}

// A copy that was loaded after a migration has the source's rows, so a comparison with it would find nothing.
func TestLeaderWithACopyFromAfterTheMigration(t *testing.T) {
	w := newWorld(t, "one")
	w.create(50, "one")
	a, b := w.node("a"), w.node("b")
	a.cfg.Source.SchemaCheck = 1 << 42 // it checks the catalog only once
	a.lead()
	first := a.loaded("one", 0)
	a.await(func() error {
		if last, _ := a.capture.Tables.LastCheck(); len(last.Tables) == 0 {
			return errors.New("the catalog was not checked")
		}
		return nil
	})
	w.db.Exec("ALTER TABLE one ALTER n TYPE int USING n + 1000")
	b.follow()
	b.await(b.ready)
	a.stop()
	b.lead()
	b.loaded("one", first)
	b.equalsSource("one")
}

func TestFollowerCopiesFolds(t *testing.T) {
	w := newWorld(t, "lanternist.events")
	_, err := migrations.Apply(t.Context(), w.conn)
	check(t, err)
	parsed, err := envelopes.ParseFolds("orders.yaml", []byte(`
fold: orders
category: order
columns: {items: integer}
on:
  order.grown: {items: "(state.items == null ? 0 : state.items) + 1"}
  order.gone: {delete: true}
`))
	check(t, err)
	w.folds, err = envelopes.CompileFolds(parsed, nil)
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
