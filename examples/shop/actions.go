package shop

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/jackc/pgx/v5"
)

// Actions pick a random key and use the next row from there, which is cheap for tables of any size. The key comes from
// its own sub-select. Otherwise Postgres would compute another random key for every row that it reads.
//
// In a large shop, anyOrder does not pick the first 43 orders. They keep their status, so that the documentation can
// name them.
const (
	anyOrder    = `(SELECT id FROM orders WHERE id >= (SELECT greatest(least(44, max(id) / 20), random() * max(id))::bigint FROM orders) ORDER BY id LIMIT 1)`
	anyOther    = `(SELECT id FROM orders WHERE id <= (SELECT (random() * max(id))::bigint FROM orders) ORDER BY id DESC LIMIT 1)`
	anyCustomer = `(SELECT id FROM customers WHERE id >= (SELECT (random() * max(id))::bigint FROM customers) ORDER BY id LIMIT 1)`
	anyProduct  = `(SELECT id FROM products WHERE id >= (SELECT (random() * max(id))::bigint FROM products) ORDER BY id LIMIT 1)`
	anyAddress  = `(SELECT id FROM addresses WHERE id >= (SELECT gen_random_uuid()) ORDER BY id LIMIT 1)`
	anyParcel   = `(SELECT tracking FROM shipments WHERE tracking >= (SELECT 'TRACK/' || lpad((random() * max(id))::bigint::text, 9, '0') FROM orders) ORDER BY tracking LIMIT 1)`
)

var actions = []Action{
	{Kind: "place order", Weight: 20, Run: placeOrder},
	{Kind: "order status", Weight: 20, Run: sql(`UPDATE orders SET status = (ARRAY['draft','placed','paid','shipped','delivered','cancelled'])[1 + floor(random()*6)::int] WHERE id = ` + anyOrder)},
	{Kind: "item quantity", Weight: 15, Run: sql(`UPDATE order_items SET qty = 1 + floor(random()*9)::int WHERE order_id = ` + anyOrder)},
	{Kind: "item deleted", Weight: 5, Run: sql(`DELETE FROM order_items WHERE order_id = ` + anyOrder + ` AND line_no = 2`)},
	{Kind: "item moved to another order", Weight: 6, Run: sql(`UPDATE order_items i SET order_id = t.id, line_no = 1000 + floor(random()*1000000)::int
		FROM (SELECT ` + anyOther + ` AS id) t WHERE i.order_id = ` + anyOrder + ` AND i.line_no = 1`)},
	{Kind: "order moved to another customer", Weight: 5, Run: sql(`UPDATE orders SET customer_id = ` + anyCustomer + ` WHERE id = ` + anyOrder)},
	{Kind: "payment moved to another order", Weight: 3, Run: sql(`UPDATE payments SET order_id = ` + anyOther + ` WHERE order_id = ` + anyOrder)},
	{Kind: "order paid", Weight: 10, Run: sql(`INSERT INTO payments (order_id, method, amount, settled, paid_at)
		SELECT id, 'card', total, random() < 0.9, CASE WHEN random() < 0.9 THEN clock_timestamp() END FROM orders WHERE id = ` + anyOrder)},
	{Kind: "payment settled", Weight: 5, Run: sql(`UPDATE payments SET settled = true, paid_at = clock_timestamp() WHERE order_id = ` + anyOrder)},
	{Kind: "order shipped", Weight: 8, Run: sql(`INSERT INTO shipments (tracking, order_id, carrier, weight_kg, parcels, shipped_at)
		SELECT 'TRACK/' || lpad(id::text, 9, '0') || '-' || floor(random()*1e9)::bigint, id, 'drone', random() * 40, ARRAY[1, NULL, 3], clock_timestamp() FROM orders WHERE id = ` + anyOrder)},
	{Kind: "tracking number changed", Weight: 4, Run: sql(`UPDATE shipments SET tracking = tracking || 'x' WHERE tracking = ` + anyParcel + ` AND length(tracking) < 60`)},
	{Kind: "parcel delivered", Weight: 6, Run: sql(`UPDATE shipments SET delivered_at = clock_timestamp(), weight_kg = weight_kg * 1.01 WHERE tracking = ` + anyParcel)},
	{Kind: "product renamed", Weight: 3, Run: sql(`UPDATE products SET name = 'Renamed ' || floor(random()*1e9)::bigint WHERE id = ` + anyProduct)},
	{Kind: "product price", Weight: 4, Run: sql(`UPDATE products SET price = round((random() * 100)::numeric, 2), updated_at = clock_timestamp() WHERE id = ` + anyProduct)},
	{Kind: "product attributes replaced", Weight: 2, Run: sql(`UPDATE products SET attributes = jsonb_build_object('blob', (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 200)), 'n', random()) WHERE id = ` + anyProduct)},
	{Kind: "product in another category", Weight: 1, Run: sql(`UPDATE products SET category_id = 1 + floor(random()*60)::int WHERE id = ` + anyProduct)},
	{Kind: "customer renamed", Weight: 4, Run: sql(`UPDATE customers SET name = 'Åse "' || floor(random()*1e9)::bigint || E'"\n\\' WHERE id = ` + anyCustomer)},
	{Kind: "customer preferences", Weight: 3, Run: sql(`UPDATE customers SET preferences = jsonb_build_object('score', random(), 'nothing', NULL, 'list', jsonb_build_array(1, 'two', 3.0)) WHERE id = ` + anyCustomer)},
	{Kind: "customer registered", Weight: 3, Run: sql(`WITH c AS (INSERT INTO customers (email, name, country) VALUES (gen_random_uuid() || '@shop.example', 'Newcomer', 'NO') RETURNING id)
		INSERT INTO addresses (customer_id, kind, street, city, country) SELECT id, 'home', 'New Street', 'Oslo', 'NO' FROM c`)},
	{Kind: "customer deleted", Weight: 2, Run: sql(`DELETE FROM customers c WHERE id = ` + anyCustomer + ` AND NOT EXISTS (SELECT FROM orders o WHERE o.customer_id = c.id)`)},
	{Kind: "address changed", Weight: 4, Run: sql(`UPDATE addresses SET street = 'Moved ' || floor(random()*1e6)::int WHERE id = ` + anyAddress)},
	{Kind: "address deleted", Weight: 1, Run: sql(`DELETE FROM addresses WHERE id = ` + anyAddress)},
	{Kind: "category renamed", Weight: 1, Run: sql(`UPDATE categories SET name = 'Category ' || floor(random()*1e6)::int WHERE id = (SELECT 1 + floor(random()*60)::int)`)},
	{Kind: "category moved", Weight: 1, Run: sql(`UPDATE categories SET parent_id = CASE WHEN random() < 0.8 THEN 1 + floor(random()*8)::int END WHERE id = (SELECT 9 + floor(random()*52)::int)`)},
	{Kind: "order deleted", Weight: 4, Run: sql(`DELETE FROM orders WHERE id = ` + anyOrder)},
	{Kind: "many orders at once", Weight: 1, Run: sql(`UPDATE orders SET note = 'bulk ' || random(), status = 'paid' WHERE id BETWEEN ` + anyOrder + ` AND ` + anyOrder + ` + 200`)},
	{Kind: "rolled back", Weight: 4, Run: rolledBack},
	{Kind: "partly rolled back", Weight: 3, Run: partlyRolledBack},
}

// sql returns an action that executes one statement.
func sql(statement string) func(context.Context, pgx.Tx, *rand.Rand) error {
	return func(ctx context.Context, tx pgx.Tx, _ *rand.Rand) error {
		_, err := tx.Exec(ctx, statement)
		return err
	}
}

// placeOrder writes an order, its lines and its total in one transaction, and renames a product after the line
// that points to it.
func placeOrder(ctx context.Context, tx pgx.Tx, r *rand.Rand) error {
	var order int64
	var note *string
	if r.IntN(8) == 0 {
		large := strings.Repeat(fmt.Sprintf("%016x ", r.Uint64()), 400)
		note = &large
	}
	err := tx.QueryRow(ctx, `INSERT INTO orders (customer_id, ship_to, country, status, note)
		SELECT c.id, (SELECT a.id FROM addresses a WHERE a.customer_id = c.id LIMIT 1), c.country, 'draft', $1
		FROM customers c WHERE c.id = `+anyCustomer+` RETURNING id`, note).Scan(&order)
	if err != nil {
		return err
	}
	times := 1
	if r.IntN(10) == 0 {
		times = 100 // a company orders in bulk
	}
	for line := range 1 + r.IntN(5) {
		if _, err := tx.Exec(ctx, `INSERT INTO order_items (order_id, line_no, product_id, qty, price)
			SELECT $1, $2, id, $3, price FROM products WHERE id = `+anyProduct, order, line+1, times*(1+r.IntN(4))); err != nil {
			return err
		}
	}
	if r.IntN(5) == 0 {
		if _, err := tx.Exec(ctx, `UPDATE products SET name = name || '+' WHERE length(name) < 60
			AND id = (SELECT product_id FROM order_items WHERE order_id = $1 LIMIT 1)`, order); err != nil {
			return err
		}
	}
	_, err = tx.Exec(ctx, `UPDATE orders SET status = 'placed', total = coalesce((SELECT sum(qty * price) FROM order_items WHERE order_id = $1), 0) WHERE id = $1`, order)
	return err
}

// rolledBack changes an order and rolls back. No sink may ever show the change.
func rolledBack(ctx context.Context, tx pgx.Tx, _ *rand.Rand) error {
	if _, err := tx.Exec(ctx, `UPDATE orders SET note = 'never to be seen', status = 'paid' WHERE id = `+anyOrder); err != nil {
		return err
	}
	return ErrRollback
}

// partlyRolledBack keeps one statement and rolls another back to a savepoint.
func partlyRolledBack(ctx context.Context, tx pgx.Tx, _ *rand.Rand) error {
	for _, statement := range []string{
		`UPDATE orders SET note = 'kept' WHERE id = ` + anyOrder,
		`SAVEPOINT here`,
		`UPDATE customers SET name = 'never to be seen' WHERE id = ` + anyCustomer,
		`DELETE FROM payments WHERE order_id = ` + anyOrder,
		`ROLLBACK TO SAVEPOINT here`,
		`UPDATE orders SET note = 'kept as well' WHERE id = ` + anyOrder,
	} {
		if _, err := tx.Exec(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}
