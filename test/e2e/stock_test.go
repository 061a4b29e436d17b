package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
)

const (
	stockView = `view: stock
from: public.stock
fields: {id: , items: , boxes: , per_box: {cel: "doc.items / doc.boxes"}}
postgres:
`
	changeStock = "UPDATE stock SET items = items + 1 WHERE id = 1"
	breakStock  = "UPDATE stock SET boxes = 0 WHERE id = 2" // the view divides by zero
)

// installStock creates an installation with one small view in Postgres. It needs no other service.
func installStock(t *testing.T, database *devstack.Database) *installation {
	t.Helper()
	in := install(t, options{database: database, search: "unused", cache: "unused", views: map[string][]byte{"stock": []byte(stockView)}})
	in.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [public.stock]}
postgres: {url: "${DATABASE_URL}"}
journal: {dir: data/journal}
http: {listen: %[2]q, read_timeout: 60s}
projectors: {backoff_max: 1s}
views: [views/*.yaml]
`, in.slot, strings.TrimPrefix(in.base, "http://")))
	in.database.Exec("CREATE TABLE stock (id int PRIMARY KEY, items int NOT NULL, boxes int NOT NULL, note text)",
		"INSERT INTO stock VALUES (1, 10, 1), (2, 20, 2)")
	_, err := migrations.Apply(t.Context(), database.Conn(t.Context()))
	check(t, err)
	return in
}

// awaitMetric waits until a series of the metric is above 0.
func (in *installation) awaitMetric(metric string) {
	in.t.Helper()
	devstack.Eventually(in.t, reachWithin, func() error {
		if in.scrape().largest(in.t, metric) == 0 {
			return fmt.Errorf("%s is 0", metric)
		}
		return nil
	})
}
