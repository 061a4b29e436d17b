package e2e

import (
	"fmt"
	"io/fs"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
)

const (
	// storyTransactions is the number of transactions. LANTERNIST_E2E_ROUNDS overrides it, for example with 20000.
	storyTransactions = 450
	// storyRound is the number of transactions between two starts of the daemon.
	storyRound = 150
)

// storyEras has the versions of order.placed over time, and the shop's declarations in each.
var storyEras = []struct {
	change string // change of the tables
	rule   string // derives the event from rows: new ones, and those that exist already
	casts  string // between this version and the previous one
}{{
	rule: "data: {order_id: after.id, customer_id: after.customer_id, total: after.total}\n",
}, {
	change: "ALTER TABLE orders ADD COLUMN currency text NOT NULL DEFAULT 'EUR'",
	rule:   "data: {order_id: after.id, customer_id: after.customer_id, total: after.total, currency: after.currency}\n",
	casts: `
- {from: 1, to: 2, set: {currency: "'EUR'"}}
- {from: 2, to: 1, drop: [currency]}`,
}, {
	rule: `data: {order_id: after.id, customer: {id: after.customer_id}, total: {amount: after.total, currency: after.currency}}
with: {lines: {rows: public.order_items, on: {order_id: id}, data: {product_id: row.product_id, qty: row.qty, price: row.price}}}
`,
	casts: `
- {from: 2, to: 3, set: {customer: {id: data.customer_id}, total: {amount: data.total, currency: data.currency}}, drop: [customer_id, currency]}
- {from: 3, to: 2, set: {customer_id: data.customer.id, total: data.total.amount, currency: data.total.currency}, drop: [customer, lines]}`,
}}

// TestStoryOfTheShop writes that orders were placed, in three versions of the event over time. It uses all ways to
// write events, mixed in single transactions. Consumers of each version must receive the events of all committed
// transactions: valid in their version, in commit order, each once.
func TestStoryOfTheShop(t *testing.T) {
	t.Parallel()
	rounds := max(1, roundsOf(t, storyTransactions)/len(storyEras)/storyRound)
	random := randomSource(t)
	database := devstack.Postgres(t)
	database.Exec(storyTables)
	in := install(t, options{
		database: database, tables: []string{"public.orders", "public.order_items", "lanternist.outbox", "lanternist.events"},
		views: map[string][]byte{"order": []byte("view: order\nfrom: public.orders\nfields: {id: , status: }\ncache: {}\n")},
		more:  "events:\n  contracts: {dir: events}\n  rules: [rules.yaml]\n  consumers:\n",
	})
	if code, _, stderr := in.run("migrations", "apply"); code != 0 {
		t.Fatalf("migrations: %s", stderr)
	}
	s := &storyShop{in: in, random: random, told: map[int][]*placed{}}
	var consumers []*storyConsumer
	kills := 0
	for version := 1; version <= len(storyEras); version++ {
		in.declare(version)
		for round := range rounds {
			d := in.start()
			d.ready()
			if round == 0 {
				consumers = append(consumers, in.consume(version, random.Uint64()))
			}
			if err := s.write(version, storyRound/2); err != nil {
				t.Fatal(err)
			}
			killed := version == len(storyEras) || random.IntN(2) == 0 // every consumer must survive a SIGKILL
			var writing errgroup.Group
			writing.Go(func() error { return s.write(version, storyRound/2) })
			if killed {
				d.Kill()
				kills++
			} else {
				d.stop()
			}
			if err := writing.Wait(); err != nil {
				t.Fatal(err)
			}
		}
	}
	d := in.start()
	d.ready()
	want, err := s.end()
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d transactions committed, %d were rolled back; %d orders placed; the daemon was started %d times and killed %d times",
		len(s.told), s.rolledBack.Load(), len(want), len(storyEras)*rounds+1, kills)
	for _, c := range consumers {
		c.judge(want)
	}
	in.describesEvents()
	d.stop()
}

// declare writes the shop's declarations for the time when a version is the newest. It adds a consumer of this version.
func (in *installation) declare(version int) {
	in.t.Helper()
	schema, err := fs.ReadFile(shop.Events(), fmt.Sprintf("order.placed/v%d.json", version))
	if err != nil {
		in.t.Fatal(err)
	}
	in.write(fmt.Sprintf("events/order.placed/v%d.json", version), schema)
	era := storyEras[version-1]
	if era.change != "" {
		in.database.Exec(era.change)
	}
	in.write("rules.yaml", []byte("event: order.placed\non: public.orders\nwhen: before.status != 'placed' && after.status == 'placed'\n"+era.rule))
	casts := ""
	for _, e := range storyEras[:version] {
		casts += e.casts
	}
	if casts != "" {
		in.write("events/order.placed/type.yaml", []byte("casts:"+casts+"\n"))
	}
	in.replace("views: [", fmt.Sprintf("    %s: {types: {order.placed: %d}}\nviews: [", consumerAt(version), version))
}
