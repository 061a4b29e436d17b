package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// joinedRate is the rate of mixed traffic, in transactions per second.
const joinedRate = 100

// itemUpdate is the sample.Sink that connects changes of items during a rebuild with those without one. No service has
// this name.
const itemUpdate = "item update"

// measureJoined measures joined documents in Elasticsearch: the first load, changes of items, a change of a customer
// that is in many documents, and a TRUNCATE of the items. It compares every document before the TRUNCATE.
func measureJoined(ctx context.Context, r *round) ([]sample, error) {
	samples, err := r.rawOrders(ctx)
	if err != nil {
		return nil, err
	}
	d, err := r.ordersIn(ctx, sinkElasticsearch)
	if err != nil {
		return samples, err
	}
	load := d.loaded.sample("orders load", "joined documents, from the daemon's start until the view can be read")
	item, err := d.itemUpdates(ctx, "orders item update", nil)
	if err != nil {
		return samples, err
	}
	rename := fmt.Sprintf("UPDATE bench_customers SET name = name || ' the Great' WHERE id = %d", bigCustomer)
	customer, err := d.bigChange(ctx, rename, d.options.orders/ordersOfABig, "orders customer update", "documents that one changed row is in")
	if err != nil {
		return samples, err
	}
	load.Sink, load.Apart, customer.Sink, customer.Apart = orders.Name, true, orders.Name, true
	item.Limit = "no rebuild"
	samples = append(samples, load, item, customer)
	if err := d.compareAll(ctx); err != nil {
		return samples, err
	}
	truncated, err := d.truncateItems(ctx)
	truncated.Sink, truncated.Apart = orders.Name, true
	return append(samples, truncated), err
}

// truncateItems measures from a TRUNCATE of the items until no order has any. It then restores them for later workloads.
func (d *ordersDaemon) truncateItems(ctx context.Context) (s sample, err error) {
	if err := execAll(ctx, d.database.url, "CREATE UNLOGGED TABLE bench_saved_items AS TABLE bench_order_items"); err != nil {
		return s, err
	}
	if s, err = d.bigChange(ctx, "TRUNCATE bench_order_items", d.options.orders, "orders items truncated", "documents that had items"); err != nil {
		return s, err
	}
	_, err = d.bigChange(ctx, "INSERT INTO bench_order_items TABLE bench_saved_items; DROP TABLE bench_saved_items", d.options.orders, "", "")
	return s, err
}

// rawOrders writes the orders' documents directly to Elasticsearch. This is the limit of all workloads that write them
// there. Only the first call measures it.
func (r *round) rawOrders(ctx context.Context) ([]sample, error) {
	if r.ordersRaw {
		return nil, nil
	}
	r.ordersRaw = true
	return r.rawBulk(ctx, orders.Name, orders, r.options.orders)
}

// itemUpdates changes items in mixed traffic, and measures the time from COMMIT until the order can be read by its id.
// If until is not nil, it continues until the channel is closed.
func (d *ordersDaemon) itemUpdates(ctx context.Context, name string, until <-chan struct{}) (s sample, err error) {
	c := changes{what: orders, to: d.place(d.sink, orders), keys: d.options.orders, rate: joinedRate, besides: ordersBesides, until: until}
	p, err := d.withUsage(func() (phase, error) { return d.changes(ctx, c) })
	s = p.sample(name, "from COMMIT until the order is readable by id; mixed transactions")
	s.Sink, s.Apart = itemUpdate, true
	return s, err
}

// bigChange runs a statement that changes many documents, and measures until all of them are written.
func (d *ordersDaemon) bigChange(ctx context.Context, statement string, documents int, name, about string) (s sample, err error) {
	conn, err := pgx.Connect(ctx, d.database.url)
	if err != nil {
		return s, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	before, err := d.applied(ctx, conn)
	if err != nil {
		return s, err
	}
	if _, err := conn.Exec(ctx, statement); err != nil {
		return s, fmt.Errorf("%s: %w", statement, err)
	}
	p, err := d.timeWork(documents, func() error {
		after, err := d.applied(ctx, conn)
		if err != nil {
			return err
		}
		if n := after.Projectors[0].Documents - before.Projectors[0].Documents; n < documents {
			return fmt.Errorf("%d documents were written, want at least %d", n, documents)
		}
		return nil
	})
	s = p.sample(name, about)
	s.Documents = documents
	return s, err
}

// applied waits until everything committed so far is in the sink.
func (d *daemon) applied(ctx context.Context, conn *pgx.Conn) (s status, err error) {
	mark, err := currentPosition(ctx, conn)
	if err != nil {
		return s, err
	}
	// A position passes the mark only when something is committed after it.
	if _, err := conn.Exec(ctx, "SELECT pg_logical_emit_message(true, 'bench', '')"); err != nil {
		return s, fmt.Errorf("commit a message: %w", err)
	}
	return d.reached(ctx, mark)
}
