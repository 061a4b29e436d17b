package main

import (
	"context"
	"errors"
	"fmt"
)

// orders is a view of joined documents: an order with its customer, its three items and the names of their products.
var orders = subject{
	Name:   "orders",
	Tables: []string{"public.bench_orders", "public.bench_customers", "public.bench_order_items", "public.bench_products"},
	View: `view: orders
from: public.bench_orders
fields:
  id:
  status: {as: keyword}
  placed_at:
  customer: {one: public.bench_customers, on: {id: customer_id}, fields: {id: , name: , country: {as: keyword}}}
  items:
    many: public.bench_order_items
    on: {order_id: id}
    order_by: line_no
    fields:
      line_no:
      qty:
      note:
      product: {one: public.bench_products, on: {id: product_id}, fields: {name: , price: }}
`,
	Truth: `SELECT o.id::text, json_build_object('id', o.id, 'status', o.status, 'placed_at', o.placed_at,
	'customer', (SELECT json_build_object('id', c.id, 'name', c.name, 'country', c.country) FROM bench_customers c WHERE c.id = o.customer_id),
	'items', (SELECT coalesce(json_agg(json_build_object('line_no', i.line_no, 'qty', i.qty, 'note', i.note,
		'product', json_build_object('name', p.name, 'price', p.price)) ORDER BY i.line_no), '[]')
		FROM bench_order_items i JOIN bench_products p ON p.id = i.product_id WHERE i.order_id = o.id))::jsonb::text
	FROM bench_orders o ORDER BY o.id`,
	Cache:  "{lookups: [customer_id]}",
	Change: "UPDATE bench_order_items SET qty = qty % 9 + 1, note = $2 WHERE order_id = $1 AND line_no = 2",
}

// One customer has a tenth of all orders, so a change of this customer changes that many documents. The others have ten
// orders each.
const (
	bigCustomer   = 1
	ordersOfABig  = 10 // one of this many orders belongs to the big customer
	ordersOfOther = 10
)

// ordersBesides are the other transactions of mixed traffic. They add an order, and change a column of an order, a
// customer and a product, which are all in some documents. $1 is a growing number.
var ordersBesides = []string{
	"UPDATE bench_orders SET status = 'paid ' || $1::bigint WHERE id = 1 + $1::bigint * 7919 % (SELECT count(*) FROM bench_customers)",
	"UPDATE bench_customers SET name = 'Customer of ' || $1::bigint WHERE id = 2 + $1::bigint * 31 % (SELECT count(*) - 1 FROM bench_customers)",
	`WITH o AS (INSERT INTO bench_orders VALUES (1000000000 + $1::bigint, 2, 'new', now()) RETURNING id)
		INSERT INTO bench_order_items SELECT id, n, n, n, '' FROM o, generate_series(1, 3) AS n`,
	"UPDATE bench_products SET price = price + 0.01 WHERE id = 1 + $1::bigint * 13 % (SELECT count(*) FROM bench_products)",
}

// fillOrders creates the tables, once for all workloads.
func fillOrders(ctx context.Context, r *round) error {
	if r.ordersFilled {
		return nil
	}
	r.ordersFilled = true
	n := r.options.orders
	return execAll(ctx, r.database.url, `
		CREATE TABLE bench_customers (id bigint PRIMARY KEY, name text NOT NULL, country text NOT NULL);
		CREATE TABLE bench_products (id bigint PRIMARY KEY, name text NOT NULL, price numeric(12,2) NOT NULL);
		CREATE TABLE bench_orders (id bigint PRIMARY KEY, customer_id bigint NOT NULL, status text NOT NULL, placed_at timestamptz NOT NULL);
		CREATE TABLE bench_order_items (order_id bigint, line_no int, product_id bigint NOT NULL, qty int NOT NULL, note text NOT NULL, PRIMARY KEY (order_id, line_no))`,
		fmt.Sprintf("INSERT INTO bench_customers SELECT n, 'Customer ' || n, 'NO' FROM generate_series(1, %d) AS n", 2+n/ordersOfOther),
		fmt.Sprintf("INSERT INTO bench_products SELECT n, 'A thing that is sold under number ' || n, n %% 1000 / 10.0 FROM generate_series(1, %d) AS n", max(3, n/10)),
		fmt.Sprintf(`INSERT INTO bench_orders SELECT n, CASE WHEN n %% %d = 0 THEN %d ELSE 2 + n / %d END, bench_status(n),
			timestamptz '2026-01-01 00:00:00Z' + n * interval '1 second' FROM generate_series(1, %d::bigint) AS n`, ordersOfABig, bigCustomer, ordersOfOther, n),
		fmt.Sprintf(`INSERT INTO bench_order_items SELECT o, l, 1 + (o * 31 + l * 977) %% %d, 1 + (o + l) %% 5, 'Wrapped for ' || o
			FROM generate_series(1, %d::bigint) AS o, generate_series(1, 3) AS l`, max(3, n/10), n),
		"ALTER PUBLICATION "+publication+" ADD TABLE bench_customers, bench_products, bench_orders, bench_order_items",
		"VACUUM (FREEZE, ANALYZE)")
}

// ordersIn returns the daemon that has the orders in a sink. It stops the daemons of other sinks, so that each is
// measured alone. The first call for a sink measures the time until every document can be read.
func (r *round) ordersIn(ctx context.Context, sink string) (*ordersDaemon, error) {
	for other, d := range r.ordersDaemons {
		if other == sink {
			continue
		}
		if err := d.stop(); err != nil {
			return nil, err
		}
	}
	if d := r.ordersDaemons[sink]; d != nil {
		if !d.dead {
			return d, nil
		}
		return d, d.startReady(ctx)
	}
	d, err := r.install(ctx, sink, "orders-"+sink, orders)
	if err != nil {
		return nil, err
	}
	if err := d.start(ctx); err != nil {
		return nil, err
	}
	r.ordersDaemons[sink] = &ordersDaemon{daemon: d}
	r.ordersDaemons[sink].loaded, err = d.timeWork(r.options.orders, func() error { return d.ready(ctx) })
	return r.ordersDaemons[sink], err
}

// ordersDaemon is a daemon that several workloads use, one after the other.
type ordersDaemon struct {
	*daemon
	loaded phase // from its start until its view could be read
}

// stopOrders stops all daemons that were started.
func (r *round) stopOrders() error {
	var errs []error
	for _, d := range r.ordersDaemons {
		errs = append(errs, d.stop())
	}
	return errors.Join(errs...)
}
