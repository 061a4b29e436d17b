package main

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/jackc/pgx/v5"
)

// randomOrders is a view of orders with their customer and their three items. All keys are random UUIDs, and each row
// has a column of 100 to 300 bytes that the view does not show. The first parameter of Change is the order's number.
var randomOrders = subject{
	Name:   "random_orders",
	Tables: []string{"public.random_orders", "public.random_customers", "public.random_items"},
	View: `view: random_orders
from: public.random_orders
fields:
  id:
  status: {as: keyword}
  placed_at:
  customer: {one: public.random_customers, on: {id: customer_id}, fields: {id: , name: , country: {as: keyword}}}
  items:
    many: public.random_items
    on: {order_id: id}
    order_by: line_no
    fields: {id: , line_no: , title: , qty: , price: }
`,
	Truth: `SELECT o.id::text, json_build_object('id', o.id, 'status', o.status, 'placed_at', o.placed_at,
	'customer', (SELECT json_build_object('id', c.id, 'name', c.name, 'country', c.country) FROM random_customers c WHERE c.id = o.customer_id),
	'items', (SELECT coalesce(json_agg(json_build_object('id', i.id, 'line_no', i.line_no, 'title', i.title, 'qty', i.qty, 'price', i.price)
		ORDER BY i.line_no), '[]') FROM random_items i WHERE i.order_id = o.id))::text
	FROM random_orders o`,
	Change: "UPDATE random_items SET title = $2 WHERE id = random_key('item', 3 * $1::bigint)",
}

const (
	ordersPerCustomer = 5         // on average
	rowsPerInsert     = 1_000_000 // a checkpoint follows each insert, which limits the WAL on the disk
	lettersSize       = 1 << 20   // of the text from which the hidden columns are cut
)

// createRandomOrders creates the tables without keys. A key is the hash of its row's number, so a statement can name a
// random row without searching for it.
const createRandomOrders = `
CREATE TABLE random_customers (id uuid NOT NULL, name text NOT NULL, country text NOT NULL, hidden text NOT NULL);
CREATE TABLE random_orders (id uuid NOT NULL, customer_id uuid NOT NULL, status text NOT NULL, placed_at timestamptz NOT NULL, hidden text NOT NULL);
CREATE TABLE random_items (id uuid NOT NULL, order_id uuid NOT NULL, line_no int NOT NULL, title text NOT NULL, qty int NOT NULL,
	price numeric(12,2) NOT NULL, hidden text NOT NULL);
CREATE FUNCTION random_key(kind text, n bigint) RETURNS uuid LANGUAGE sql IMMUTABLE AS $$ SELECT md5(kind || n::text)::uuid $$;
CREATE FUNCTION random_below(n bigint, seed bigint, bound bigint) RETURNS bigint LANGUAGE sql IMMUTABLE AS $$
	SELECT (hashint8extended(n, seed) & 9223372036854775807) % bound
$$;
CREATE FUNCTION random_text(letters bytea, n bigint, seed bigint) RETURNS text LANGUAGE sql IMMUTABLE AS $$
	SELECT encode(substr(letters, 1 + random_below(n, seed, length(letters) - 300)::int, 100 + random_below(n, -seed, 201)::int), 'escape')
$$`

// fillRandomOrders creates the tables of randomOrders. Rows are stored in the order of their numbers, as an application
// would insert them.
func (d *database) fillRandomOrders(ctx context.Context, count int) error {
	conn, err := pgx.Connect(ctx, d.url+"&synchronous_commit=off&maintenance_work_mem=512MB&jit=off")
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if _, err := conn.Exec(ctx, createRandomOrders); err != nil {
		return err
	}
	letters, customers := randomLetters(lettersSize), max(1, count/ordersPerCustomer)
	for _, t := range []struct {
		name    string
		numbers int
		rows    string // of the number n; $1 is letters
	}{
		{"random_customers", customers, `SELECT random_key('customer', n), 'Customer ' || n, 'NO', random_text($1, n, 1) FROM numbers`},
		{"random_orders", count, fmt.Sprintf(`SELECT random_key('order', n), random_key('customer', 1 + random_below(n, 2, %d)), bench_status(n),
			timestamptz '2026-01-01 00:00:00Z' + n * interval '1 second', random_text($1, n, 3) FROM numbers`, customers)},
		{"random_items", 3 * count, `SELECT random_key('item', n), random_key('order', (n + 2) / 3), 1 + (n - 1) % 3,
			'Article ' || random_below(n, 4, 100000), 1 + n % 5, n % 10000 / 100.0, random_text($1, n, 5) FROM numbers`},
	} {
		insert := "WITH numbers AS (SELECT generate_series($2::bigint, $3::bigint) AS n) INSERT INTO " + t.name + " " + t.rows
		for first := 1; first <= t.numbers; first += rowsPerInsert {
			if _, err := conn.Exec(ctx, insert, letters, first, min(t.numbers, first+rowsPerInsert-1)); err != nil {
				return err
			}
			// Freezing before the checkpoint writes each page once.
			if err := execEach(ctx, conn, "VACUUM (FREEZE) "+t.name, "CHECKPOINT"); err != nil {
				return err
			}
		}
		if err := execEach(ctx, conn, "ALTER TABLE "+t.name+" ADD PRIMARY KEY (id)", "ALTER PUBLICATION "+publication+" ADD TABLE "+t.name); err != nil {
			return err
		}
	}
	return execEach(ctx, conn, "CREATE INDEX ON random_items (order_id)", "ANALYZE random_customers, random_orders, random_items", "CHECKPOINT")
}

// randomLetters returns random lower-case letters. They are the same in each run.
func randomLetters(size int) []byte {
	random, letters := rand.New(rand.NewPCG(1, 1)), make([]byte, size)
	for i := range letters {
		letters[i] = byte('a' + random.IntN(26))
	}
	return letters
}

// changeRandomItem returns a statement for commitEach that changes a random item of so many orders.
func changeRandomItem(orders int) string {
	return fmt.Sprintf("UPDATE random_items SET qty = qty + 1 WHERE id = random_key('item', 1 + random_below($1, 6, %d))", 3*orders)
}
