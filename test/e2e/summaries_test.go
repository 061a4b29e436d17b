package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	largeParentView = `view: customer
from: customers
fields:
  name:
  latest: {many: orders, on: {customer_id: id}, order_by: -id, limit: 5, value: id}
  orders: {count: latest}
  revenue: {sum: latest.total}
  cheapest: {min: latest.total}
search:
cache:
`
	largeParentTruth = `SELECT c.id::text, jsonb_build_object('name', c.name,
			'latest', to_jsonb(ARRAY(SELECT id FROM orders WHERE customer_id = c.id ORDER BY id DESC LIMIT 5)),
			'orders', count(*), 'revenue', sum(o.total), 'cheapest', min(o.total))
		FROM customers c JOIN orders o ON o.customer_id = c.id GROUP BY c.id`
)

// installLargeParent creates an installation with two customers. One has the given number of orders, the other three.
func installLargeParent(t *testing.T, orders int) *installation {
	t.Helper()
	in := install(t, options{
		tables: []string{"public.customers", "public.orders"}, views: map[string][]byte{"customer": []byte(largeParentView)},
		more: fmt.Sprintf("mirror: {cache: %d}\n", mirrorCache),
	})
	in.edit("projectors: {", fmt.Sprintf("projectors: {memory: %d, ", projectorsMost))
	in.database.Exec(`CREATE TABLE customers (id int PRIMARY KEY, name text); INSERT INTO customers VALUES (1, 'Large'), (2, 'Small')`,
		`CREATE TABLE orders (id serial PRIMARY KEY, customer_id int NOT NULL, total numeric(12,2) NOT NULL)`,
		fmt.Sprintf(`INSERT INTO orders (customer_id, total) SELECT 1, 10 + n / 4.0 FROM generate_series(1, %d) n`, orders),
		`INSERT INTO orders (customer_id, total) VALUES (2, 1), (2, 2), (2, 3)`)
	return in
}

// followLargeParent changes the orders of the large customer, before and after a restart, and compares the documents
// with SQL. It returns the most memory that a daemon has used.
func (in *installation) followLargeParent() (peak int64) {
	t := in.t
	t.Helper()
	const (
		insert         = `INSERT INTO orders (customer_id, total) VALUES (1, 0.25), (1, 99)`
		deleteCheapest = `DELETE FROM orders WHERE id IN (SELECT id FROM orders WHERE customer_id = 1 ORDER BY total LIMIT %d)`
		longScans      = "lanternist_mirror_long_scans_total"
	)
	for range 2 {
		d := in.start()
		d.ready()
		equalAfter := func(change string) {
			t.Helper()
			in.database.Exec(change)
			d.reach()
			in.compare(func(string) string { return largeParentTruth })
		}
		// A daemon starts without summaries, and no metric tells when one is filled. Then a change needs no scan.
		devstack.Eventually(t, readyWithin, func() error {
			before := in.sample(longScans)
			equalAfter(insert)
			if now := in.sample(longScans); now != before || now == "0" {
				return fmt.Errorf("%s went from %s to %s", longScans, before, now)
			}
			return nil
		})
		scans := in.sample(longScans)
		equalAfter(fmt.Sprintf(deleteCheapest, 1))
		equalAfter(fmt.Sprintf(deleteCheapest, 50)) // more than the head of a summary has
		equalAfter(`UPDATE orders SET customer_id = 2 WHERE id = (SELECT max(id) FROM orders WHERE customer_id = 1)`)
		if now := in.sample(longScans); now != scans {
			t.Errorf("with a summary, %s went from %s to %s", longScans, scans, now)
		}
		if n := in.sample("lanternist_mirror_summaries"); n != "1" {
			t.Errorf("%s summaries, want 1", n)
		}
		in.want(t, 0, "", "verify", "customer")
		in.want(t, 0, "", "verify", "customer", "--against", "source")
		d.nothingParked()
		peak = max(peak, d.peakMemory())
		d.stop()
		in.database.Exec(fmt.Sprintf(deleteCheapest, 1))
	}
	return peak
}

// sample returns the value of a metric without labels.
func (in *installation) sample(metric string) string {
	in.t.Helper()
	for line := range strings.Lines(in.metrics()) {
		if value, ok := strings.CutPrefix(line, metric+" "); ok {
			return strings.TrimSpace(value)
		}
	}
	in.t.Fatalf("the daemon has no metric %s", metric)
	return ""
}

// TestSummaryOfALargeParent checks that the daemon follows a large parent without scans, and that check names a join
// that must scan. TestFaultMemory follows a parent of a million rows.
func TestSummaryOfALargeParent(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	in := installLargeParent(t, 1200)
	const note = "join latest of view customer reads all of its rows for each change of a document, because its limit is over 100"
	in.write("views/customer.yaml", []byte(strings.Replace(largeParentView, "limit: 5", "limit: 101", 1)))
	in.want(t, 0, note, "check")
	in.write("views/customer.yaml", []byte(largeParentView))
	if code, stdout, stderr := in.run("check"); code != 0 || strings.Contains(stdout+stderr, "reads all of its rows") {
		t.Errorf("check of a join that has summaries: exit code %d\n%s%s", code, stdout, stderr)
	}
	in.followLargeParent()
}
