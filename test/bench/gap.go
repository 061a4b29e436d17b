package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/examples/shop"
)

// lineGap is the sample.Sink that connects the recovery from a gap with the load of the mirror.
const lineGap = "gap"

// gapPicked selects ten evenly spread places in the tables of the orders. Its parameter is the number of orders.
const gapPicked = `WITH picked AS (SELECT n * (orders / 10) AS base, orders + 1 + n AS added,
	2 + n * (orders / 100) + orders / 200 AS customer, 1 + n * (orders / 100) AS product
	FROM generate_series(0, 9) AS n, (VALUES (%d::bigint)) AS size(orders)) `

// gapChanges are the changes that the daemon misses. Each statement changes one row at each place of gapPicked.
// They change different documents, because the daemon may write a document once for each of its changed tables.
var gapChanges = []string{
	"UPDATE bench_orders SET status = '" + gapMark + "' FROM picked WHERE id = base + 1",
	"UPDATE bench_orders SET customer_id = customer_id + 1 FROM picked WHERE id = base + 2",
	"UPDATE bench_order_items SET qty = qty + 1 FROM picked WHERE order_id = base + 3 AND line_no = 2",
	"UPDATE bench_order_items SET product_id = 2 FROM picked WHERE order_id = base + 7 AND line_no = 3",
	"UPDATE bench_customers SET name = name || ' renamed' FROM picked WHERE id = customer",
	"UPDATE bench_products SET price = price + 1 FROM picked WHERE id = product",
	"INSERT INTO bench_orders SELECT added, 1, 'new', now() FROM picked",
	"INSERT INTO bench_order_items SELECT base + 4, 4, 2, 1, '' FROM picked",
	"DELETE FROM bench_order_items USING picked WHERE order_id = base + 5 AND line_no = 1",
	"DELETE FROM bench_orders USING picked WHERE id = base + 6",
}

const (
	gapPlaces = 10       // rows of gapPicked
	gapMark   = "missed" // the status of order 1 after gapChanges
)

// gapAffected selects the orders that gapChanges can affect. It saves composing all documents twice.
const gapAffected = `WHERE o.id IN (SELECT base + generate_series(1, 7) FROM picked UNION SELECT added FROM picked
	UNION SELECT id FROM bench_orders JOIN picked ON customer_id = customer
	UNION SELECT order_id FROM bench_order_items JOIN picked ON product_id = product)`

// gapView is the name of the view. Other workloads have the view of the orders in the same Redis.
const gapView = "gap_orders"

// measureGap measures a start after a lost slot, until a read with a token shows a missed change. The limit is the first
// load of the same tables by a daemon without views.
func measureGap(ctx context.Context, r *round) (_ []sample, err error) {
	if err := r.stopOrders(); err != nil {
		return nil, err
	}
	load, err := r.loadMirror(ctx)
	if err != nil {
		return nil, err
	}
	d, err := r.installGap(ctx, lineGap)
	if err != nil {
		return nil, err
	}
	if err := d.once(ctx); err != nil {
		return nil, err
	}
	token, changed, err := r.makeGap(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	recovery, err := d.timeStart(ctx, r.options.orders, func(ctx context.Context) error { return d.awaitMark(ctx, gapView+"/1", token, gapMark) })
	if err != nil {
		return nil, err
	}
	if err := d.compareChanged(ctx, changed); err != nil {
		return nil, err
	}
	s, err := d.until(ctx, func(status) bool { return true })
	if err != nil {
		return nil, err
	}
	load.Latency, recovery.Latency = load.asLatency(), recovery.asLatency()
	limit := load.sample("gap mirror load", "from the daemon's start until the mirror has the tables of the orders; no view")
	out := recovery.sample(lineGap, fmt.Sprintf("from the daemon's start until a token works; %d missed changes, %d changed documents",
		len(gapChanges)*gapPlaces, len(changed)))
	limit.Limit, limit.Sink, limit.Apart = "load", lineGap, true
	out.Documents, out.Sink, out.Apart = s.Projectors[0].Documents+s.Projectors[0].Deletes, lineGap, true
	return []sample{limit, out}, nil
}

// loadMirror measures the first start of a daemon without views, until its mirror has the tables of the orders.
func (r *round) loadMirror(ctx context.Context) (p phase, err error) {
	d, err := r.installGap(ctx, "gap-load", "views: [view.yaml]", "views: []\nevents: {consumers: {}}")
	if err != nil {
		return p, err
	}
	d.begins = fmt.Sprintf(`msg="load finished" tables=%d `, len(orders.Tables))
	defer func() { err = errors.Join(err, d.stop()) }()
	return d.timeStart(ctx, r.options.orders, d.follows)
}

// installGap installs the orders in Redis. edits has pairs of a text of the configuration and its replacement.
func (r *round) installGap(ctx context.Context, name string, edits ...string) (*daemon, error) {
	view := orders
	view.Name, view.View = gapView, strings.Replace(orders.View, "view: "+orders.Name, "view: "+gapView, 1)
	d, err := r.install(ctx, sinkRedis, name, view)
	if err != nil {
		return nil, err
	}
	return d, d.editConfig("", edits...)
}

// makeGap drops the slot and commits gapChanges. It returns a token after them, and the documents that have changed
// according to SQL. A deleted document is nil.
func (r *round) makeGap(ctx context.Context) (token string, changed held, err error) {
	picked := fmt.Sprintf(gapPicked, r.options.orders)
	truth := picked + strings.Replace(orders.Truth, "ORDER BY o.id", gapAffected, 1)
	before, err := loadDocuments(ctx, r.database.url, truth)
	if err != nil {
		return "", nil, err
	}
	conn, err := pgx.Connect(ctx, r.database.url)
	if err != nil {
		return "", nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	for _, sql := range []string{ // the WAL sender may outlive the daemon
		"SELECT pg_terminate_backend(active_pid, 10000) FROM pg_replication_slots WHERE slot_name = $1 AND active",
		"SELECT pg_drop_replication_slot($1)",
	} {
		if _, err := conn.Exec(ctx, sql, r.slot(lineGap)); err != nil {
			return "", nil, fmt.Errorf("drop the slot: %w", err)
		}
	}
	for _, change := range gapChanges {
		tag, err := conn.Exec(ctx, picked+change)
		if err != nil {
			return "", nil, fmt.Errorf("%s: %w", change, err)
		}
		if tag.RowsAffected() != gapPlaces {
			return "", nil, fmt.Errorf("%s: changed %d rows, want %d", change, tag.RowsAffected(), gapPlaces)
		}
	}
	if err := conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&token); err != nil {
		return "", nil, fmt.Errorf("read a token: %w", err)
	}
	after, err := loadDocuments(ctx, r.database.url, truth)
	return token, changedDocuments(before, after), err
}

// changedDocuments returns the documents that were added, changed or deleted. A deleted document is nil.
func changedDocuments(before, after []document) held {
	changed, old := held{}, map[string]string{}
	for _, doc := range before {
		changed[doc.id], old[doc.id] = nil, doc.body
	}
	for _, doc := range after {
		if changed[doc.id] = []byte(doc.body); doc.body == old[doc.id] {
			delete(changed, doc.id)
		}
	}
	return changed
}

// compareChanged reads each changed document without a token, and returns an error if one is wrong.
func (d *daemon) compareChanged(ctx context.Context, changed held) error {
	want, have := held{}, held{}
	for id, body := range changed {
		if body != nil {
			want[id] = body
		}
		answer, code, err := get(ctx, d.base+"/v1/views/"+gapView+"/"+id)
		if err != nil || code != http.StatusOK && code != http.StatusNotFound {
			return refused("read order "+id, answer, code, err)
		}
		if code == http.StatusOK {
			have[id] = answer
		}
	}
	found, err := shop.CompareDocuments(ctx, want, have)
	if err == nil && !found.Equal() {
		err = fmt.Errorf("of %d changed documents, %d differ, %d are missing and %d were not deleted: %v",
			len(changed), found.Different, found.Missing, found.Extra, found.Differences)
	}
	return err
}
