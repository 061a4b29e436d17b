package e2e

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/test/devstack"
)

const (
	salesView = `view: sales
from: sales
group_by: {day: "day(sold_at, Europe/Berlin)", shop_id: }
rows: {where: "!row.draft"}
fields:
  day:
  shop: {one: shops, on: {id: shop_id}, value: name}
  sales: {count: rows}
  revenue: {sum: rows.total}
where: "doc.revenue > 0"
search:
cache:
postgres:
`
	salesTruth = `SELECT coalesce(day::text, '%N') || ':' || coalesce(shop_id::text, '%N'),
		jsonb_build_object('day', day, 'shop', (SELECT name FROM shops WHERE id = shop_id), 'sales', count(*), 'revenue', sum(total))
		FROM (SELECT *, (sold_at AT TIME ZONE 'Europe/Berlin')::date AS day FROM sales WHERE NOT draft) s
		GROUP BY day, shop_id HAVING sum(total) > 0`
)

// TestGroups compares a view of groups with GROUP BY in every sink: after the first load, after changes, after a restart
// and after TRUNCATE. The sales are of the days around the end of daylight saving time, and one group is large.
func TestGroups(t *testing.T) {
	t.Parallel()
	database := devstack.Postgres(t)
	database.Exec(`CREATE TABLE shops (id int PRIMARY KEY, name text); INSERT INTO shops VALUES (1, 'North'), (2, 'South')`,
		`CREATE TABLE sales (id serial PRIMARY KEY, shop_id int, sold_at timestamptz, total numeric(8,2) NOT NULL, draft boolean NOT NULL DEFAULT false)`,
		`INSERT INTO sales (shop_id, sold_at, total, draft)
			SELECT nullif(n % 3, 0), timestamptz '2026-10-24 00:00Z' + n * interval '20 minutes', n / 4.0, n % 7 = 0 FROM generate_series(1, 200) n`,
		`INSERT INTO sales (total) SELECT 1 FROM generate_series(1, 1500)`)
	in := install(t, options{
		database: database, tables: []string{"public.shops", "public.sales"},
		views: map[string][]byte{"sales": []byte(salesView)}, more: "postgres: {url: \"${DATABASE_URL}\"}\n",
	})
	d := in.start()
	d.ready()
	equal := func(groups int, changes ...string) {
		t.Helper()
		for _, change := range changes {
			database.Exec(change)
		}
		d.reach()
		in.compare(func(string) string { return salesTruth })
		held := in.postgresDocuments("sales")
		for id, body := range in.cacheDocuments("sales") {
			if !jsonscan.Same(held[id], body) {
				t.Errorf("after %q, Postgres has %s for %s, want %s", changes, held[id], id, body)
			}
		}
		if len(held) != groups {
			t.Errorf("after %q: %d groups, want %d", changes, len(held), groups)
		}
	}
	equal(10)
	equal(10, "UPDATE shops SET name = 'East' WHERE id = 2", "INSERT INTO sales (total) VALUES (0.25)")
	before := in.position()
	equal(8, "UPDATE sales SET shop_id = 1 WHERE shop_id IS NULL AND sold_at < '2026-10-24 22:00Z'", // empties a group
		"INSERT INTO sales (total) VALUES (-2000)") // the large group no longer passes where

	path := "/v1/views/sales/" + url.PathEscape("%N:%N")
	if a, err := in.readAfter(path, in.position(), nil); err != nil || a.status != http.StatusNotFound {
		t.Errorf("the excluded group: %d %s %v", a.status, a.body, err)
	}
	const was = `{"day":null,"shop":null,"sales":1501,"revenue":1500.25}`
	if a, err := in.ask(http.MethodGet, path, url.Values{"as_of": {before}}); err != nil || !jsonscan.Same(a.body, []byte(was)) {
		t.Errorf("as of %s: %d %s %v, want %s", before, a.status, a.body, err, was)
	}
	in.want(t, 0, `"South" → "East"`, "history", "sales", "2026-10-25:2")
	in.want(t, 0, "", "verify", "sales")
	in.want(t, 0, "", "verify", "sales", "--against", "source")

	d.stop()
	database.Exec("DELETE FROM sales WHERE total < 0")
	d = in.start()
	d.ready()
	equal(9)
	equal(1, "BEGIN; TRUNCATE sales; INSERT INTO sales (shop_id, total) VALUES (2, 1); COMMIT")
	equal(1, "TRUNCATE shops")
	d.nothingParked()
	d.stop()
}
