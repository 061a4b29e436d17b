package views

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
)

// sqlCase is a view, and a query that returns the id and the JSON of each of its documents.
type sqlCase struct {
	tables      []*row.Schema
	setup       string // statements that create the types of the tables; may be empty
	data        string // statements that fill the tables; pick(n) is a random number from 1 to n, or null
	view, query string
}

// check lets Postgres compare the documents with the result of the query, with and without reduction and summaries.
// The texts of
// the JSON values must be equal, so numbers must have the same scale.
func (c sqlCase) check(t *testing.T) {
	t.Helper()
	db := devstack.Postgres(t)
	conn := db.Conn(t.Context())
	exec := func(sql string) {
		t.Helper()
		if _, err := conn.Exec(t.Context(), sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	exec(c.setup)
	for _, s := range c.tables {
		var columns []string
		for _, column := range s.Columns {
			columns = append(columns, column.Name+" "+typeName(&column.Type))
			if locale := column.Type.Collation.Locale; locale != "" {
				columns[len(columns)-1] += " COLLATE " + pgx.Identifier{"test " + locale}.Sanitize()
			}
		}
		exec(fmt.Sprintf("CREATE TABLE %s (%s)", s.Name, strings.Join(columns, ", ")))
	}
	exec("CREATE FUNCTION pick(n int) RETURNS int LANGUAGE sql AS 'SELECT nullif(floor(random() * (n + 1)), 0)::int'")
	exec("SET TimeZone = 'UTC'; SELECT setseed(0.5); " + c.data)

	defs, err := Parse("views/test.yaml", []byte(c.view))
	if err != nil {
		t.Fatal(err)
	}
	list, err := Compile(defs, c.tables)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorldWith(t, mirror.Config{Dir: t.TempDir(), SummaryFrom: 1}, list[0])
	for _, s := range c.tables {
		w.schemas[s.ID] = s
		w.succeeds(errors.Join(w.mirror.StartLoad(s, nil), w.mirror.FinishLoad(t.Context(), s.OID)))
	}
	w.succeeds(w.mirror.EnsureIndexes(t.Context(), list[0].Indexes()))
	for _, s := range c.tables {
		w.commit(insertsOf(t, conn, s)...)
	}
	rows, _ := conn.Query(t.Context(), "SELECT id::text, doc::jsonb::text FROM ("+c.query+") q(id, doc)") // CollectRows returns the error
	want, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ ID, Doc string }])
	if err != nil || len(want) == 0 {
		t.Fatalf("%d documents: %v", len(want), err)
	}
	for _, held := range []int{maxHeldRows, 2, 0} {
		composer := scanning(reducingAfter(list[0], held))
		for _, doc := range want {
			got, err := w.scanned(composer, doc.ID)
			if err == nil {
				err = conn.QueryRow(t.Context(), "SELECT $1::text::jsonb::text", got).Scan(&got)
			}
			if err != nil || got != doc.Doc {
				t.Fatalf("document %s, reduced beyond %d rows: %v\n%s, want\n%s", doc.ID, held, err, got, doc.Doc)
			}
		}
	}
	for range 2 { // the first round requests the summaries
		for _, doc := range want {
			w.sameAsScanned(list[0], doc.ID)
		}
		w.fillSummaries(-1)
	}
}

// insertsOf returns an event for each row of a table.
func insertsOf(t *testing.T, conn *pgx.Conn, s *row.Schema) (events []*event.Event) {
	t.Helper()
	results, err := conn.PgConn().Exec(t.Context(), "TABLE "+s.Name).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, values := range results[0].Rows {
		r := record{}
		for i, text := range values {
			if text != nil {
				r[s.Columns[i].Name] = string(text)
			}
		}
		events = append(events, &event.Event{Op: event.Insert, Schema: s, After: encode(s, r)})
	}
	return events
}

// TestSearchableByEqualsSQL declares the accounts that may find a status in Mastodon: its author, and those who were
// mentioned in it, or have favourited, boosted or bookmarked it, or voted in its poll. Only local accounts count.
func TestSearchableByEqualsSQL(t *testing.T) {
	sqlCase{
		tables: []*row.Schema{
			table(21, 121, "accounts", "*id bigint", "domain text"),
			table(22, 122, "statuses", "*id bigint", "account_id bigint", "reblog_of_id bigint", "poll_id bigint", "deleted_at timestamptz"),
			table(23, 123, "mentions", "*id bigint", "status_id bigint", "account_id bigint", "silent bool"),
			table(24, 124, "favourites", "*id bigint", "status_id bigint", "account_id bigint"),
			table(25, 125, "bookmarks", "*id bigint", "status_id bigint", "account_id bigint"),
			table(26, 126, "poll_votes", "*id bigint", "poll_id bigint", "account_id bigint"),
		},
		data: `
INSERT INTO accounts SELECT i, CASE WHEN i % 3 = 0 THEN 'remote.example' END FROM generate_series(1, 30) i;
INSERT INTO statuses SELECT i, pick(32), CASE WHEN i > 40 THEN pick(40) END, CASE WHEN i % 4 = 0 THEN i / 4 END,
  CASE WHEN i > 40 AND i % 3 = 0 THEN now() END FROM generate_series(1, 120) i;
INSERT INTO mentions SELECT i, pick(50), pick(32), random() < 0.3 FROM generate_series(1, 100) i;
INSERT INTO favourites SELECT i, pick(30), pick(32) FROM generate_series(1, 120) i;
INSERT INTO bookmarks SELECT i, pick(60), pick(32) FROM generate_series(1, 60) i;
INSERT INTO poll_votes SELECT i, pick(8), pick(32) FROM generate_series(1, 50) i`,
		view: `
view: statuses
from: statuses
fields:
  author: {many: accounts, on: {id: account_id}, where: &local "row.domain == null", value: id, hidden: true}
  mentioned:
    {many: accounts, through: mentions, on: {status_id: id}, to: {id: account_id}, through_where: "!row.silent", where: *local, value: id, hidden: true}
  favourited: {many: accounts, through: favourites, on: {status_id: id}, to: {id: account_id}, where: *local, value: id, hidden: true}
  boosted:
    {many: accounts, through: statuses, on: {reblog_of_id: id}, to: {id: account_id}, through_where: "!has(row.deleted_at)", where: *local, value: id, hidden: true}
  bookmarks:
    many: bookmarks
    on: {status_id: id}
    where: "has(doc.account.id) && doc.account.domain == null"
    fields: {account_id: , account: {one: accounts, on: {id: account_id}, fields: [id, domain]}}
    hidden: true
  voted: {many: accounts, through: poll_votes, on: {poll_id: poll_id}, to: {id: account_id}, when: "has(row.poll_id)", where: *local, value: id, hidden: true}
  searchable_by: {cel: "(doc.author + doc.mentioned + doc.favourited + doc.boosted + doc.bookmarks.map(b, b.account_id) + doc.voted).distinct().sort()"}
search: {}`,
		query: `
SELECT s.id, jsonb_build_object('searchable_by', ARRAY(SELECT id FROM accounts WHERE domain IS NULL AND id IN (
  SELECT s.account_id
  UNION SELECT account_id FROM mentions WHERE status_id = s.id AND NOT silent
  UNION SELECT account_id FROM favourites WHERE status_id = s.id
  UNION SELECT account_id FROM statuses WHERE reblog_of_id = s.id AND deleted_at IS NULL
  UNION SELECT account_id FROM bookmarks WHERE status_id = s.id
  UNION SELECT account_id FROM poll_votes WHERE poll_id = s.poll_id) ORDER BY id))
FROM statuses s`,
	}.check(t)
}

func TestAggregatesAndFiltersEqualSQL(t *testing.T) {
	const items = "FROM orders o JOIN order_items i ON order_id = o.id WHERE customer_id = c.id"
	sqlCase{
		tables: []*row.Schema{
			table(21, 121, "clients", "*id int", "vip bool"),
			table(22, 122, "orders", "*id int", "customer_id int", "status text", "total money", "created_at timestamptz"),
			table(23, 123, "order_items", "*order_id int", "*line_no int", "product_id int", "qty int", "price money", "discount numeric"),
			table(24, 124, "goods", "*id int", "weight float"),
		},
		data: `
INSERT INTO clients SELECT i, pick(2) = 1 FROM generate_series(1, 20) i;
INSERT INTO orders SELECT i, pick(pick(18)), (ARRAY['new', 'paid', ''])[pick(3)], pick(9999) / 7.0 - 100,
  '2026-01-01'::timestamptz + pick(9) * interval '25 hours' FROM generate_series(1, 100) i;
INSERT INTO order_items SELECT o, l, pick(9), pick(5), pick(400) / 4.0, round(pick(3) / 2.0, pick(3))
  FROM generate_series(1, 95) o, generate_series(1, o % 7) l;
INSERT INTO goods SELECT i, pick(40) / 8.0 FROM generate_series(1, 8) i`,
		view: `
view: v
from: clients
fields:
  orders:
    many: orders
    on: {customer_id: id}
    hidden: true
    fields:
      items:
        many: order_items
        on: {order_id: id}
        limit: 1
        fields: {amount: {cel: "row.qty * row.price"}, good: {one: goods, on: {id: product_id}, fields: [weight]}}
      top: {one: order_items, on: {order_id: id}, order_by: -price, value: price}
      lines: {count: items}
      loud: {cel: "row.status.upperAscii()"}
      due: {cel: "row.created_at + duration('1h')"}
  mean_total: {avg: orders.total}
  mean_qty: {avg: orders.items.qty}
  mean_weight: {avg: orders.items.good.weight}
  mean_lines: {avg: orders.lines}
  statuses: {count: orders.status, distinct: true}
  discounts: {count: orders.items.discount, distinct: true}
  lines: {count: orders.items}
  amount: {sum: orders.items.amount}
  dearest: {max: orders.items.amount}
  tops: {sum: orders.top}
  loudest: {min: orders.loud}
  due_dates: {count: orders.due, distinct: true}
  large:
    many: orders
    on: {customer_id: id}
    when: "row.vip"
    where: "doc.qty > 6"
    order_by: -total
    limit: 2
    fields: {id: , items: {many: order_items, on: {order_id: id}, hidden: true}, qty: {sum: items.qty}}
  large_orders: {count: large}
search: {}`,
		query: `
WITH large AS (SELECT o.id, customer_id, total, sum(qty) qty FROM orders o JOIN order_items ON order_id = o.id GROUP BY 1, 2, 3 HAVING sum(qty) > 6)
SELECT id, jsonb_build_object(
  'mean_total', (SELECT avg(total) FROM orders WHERE customer_id = c.id),
  'mean_qty', (SELECT avg(qty) ` + items + `),
  'mean_weight', (SELECT avg((SELECT weight FROM goods WHERE id = i.product_id)) ` + items + `),
  'mean_lines', (SELECT avg((SELECT count(*) FROM order_items WHERE order_id = o.id)) FROM orders o WHERE customer_id = c.id),
  'statuses', (SELECT count(DISTINCT status) FROM orders WHERE customer_id = c.id),
  'discounts', (SELECT count(DISTINCT discount) ` + items + `),
  'lines', (SELECT count(*) ` + items + `),
  'amount', (SELECT sum(trim_scale(qty * price)) ` + items + `),
  'dearest', (SELECT trim_scale(max(qty * price)) ` + items + `),
  'tops', (SELECT sum((SELECT price FROM order_items WHERE order_id = o.id ORDER BY price DESC LIMIT 1)) FROM orders o WHERE customer_id = c.id),
  'loudest', (SELECT min(upper(status)) FROM orders WHERE customer_id = c.id),
  'due_dates', (SELECT count(DISTINCT created_at) FROM orders WHERE customer_id = c.id),
  'large', ARRAY(SELECT jsonb_build_object('id', id, 'qty', qty) FROM large WHERE customer_id = c.id AND c.vip ORDER BY total DESC, id LIMIT 2),
  'large_orders', (SELECT count(*) FROM large WHERE customer_id = c.id AND c.vip))
FROM clients c`,
	}.check(t)
}
