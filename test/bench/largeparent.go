package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/jackc/pgx/v5"
)

// shops is a view whose documents are small, however many orders a shop has.
var shops = subject{
	Name: "shops", Tables: []string{"public.bench_shops", "public.bench_shop_orders"}, Cache: "{}",
	View: `view: shops
from: public.bench_shops
fields:
  id:
  latest: {many: public.bench_shop_orders, on: {shop_id: id}, order_by: -id, limit: 5, fields: {id: , total: }}
  orders: {count: latest}
  revenue: {sum: latest.total}
`,
}

// lineLargeParent is the name of the workload, and the sample.Sink that connects its lines.
const lineLargeParent = "large-parent"

// smallShop is the number of orders of the shop that is the limit. The orders that are measured do not count.
const smallShop = 10

// measureLargeParent measures the daemon's CPU time for one more order, in shops whose sizes depend on -rows. Each order
// is a round of its own, because a backlog would spread the cost of a document over many orders.
func measureLargeParent(ctx context.Context, r *round) (samples []sample, err error) {
	sizes := []int{smallShop, max(1, r.options.rows/10), r.options.rows, r.options.rows * 10}
	fill := []string{
		"CREATE TABLE bench_shops (id bigint PRIMARY KEY)",
		"CREATE TABLE bench_shop_orders (id bigserial PRIMARY KEY, shop_id bigint NOT NULL, total numeric(12,2) NOT NULL)",
	}
	for id, size := range sizes {
		fill = append(fill, fmt.Sprintf("INSERT INTO bench_shops VALUES (%d)", id),
			fmt.Sprintf("INSERT INTO bench_shop_orders (shop_id, total) SELECT %d, 2.50 FROM generate_series(1, %d)", id, size))
	}
	d, conn, err := r.startOwn(ctx, lineLargeParent, shops, fill)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close(context.WithoutCancel(ctx)), d.stop()) }()
	for id, size := range sizes {
		p, err := d.addOrders(ctx, conn, id, size)
		if err != nil {
			return samples, fmt.Errorf("shop with %d orders: %w", size, err)
		}
		s := p.sample("one more order "+thousands(float64(size)), "latest five, count and sum; one order at a time, read with its token")
		s.Sink, s.Apart, s.ByCPU = lineLargeParent, true, true
		if id == 0 {
			s.Limit = "small shop"
		}
		samples = append(samples, s)
	}
	return samples, nil
}

// addOrders adds orders to a shop that has size of them, and reads its document after each. The first stretch is not
// measured, because the mirror summarizes a large group at its first change.
func (d *daemon) addOrders(ctx context.Context, conn *pgx.Conn, shop, size int) (phase, error) {
	// Each transaction also removes the previous order, so that the shop keeps its size.
	const order = `WITH removed AS (DELETE FROM bench_shop_orders WHERE id = $2)
		INSERT INTO bench_shop_orders (shop_id, total) VALUES ($1, 2.50) RETURNING id`
	var last int64
	add := func(ctx context.Context, _ int) (time.Duration, error) {
		if err := conn.QueryRow(ctx, order, shop, last).Scan(&last); err != nil {
			return 0, err
		}
		answer, took, err := d.readAfterCommit(ctx, conn, fmt.Sprintf("%s/%d", shops.Name, shop), "sink")
		if err != nil {
			return 0, err
		}
		var doc struct {
			Latest  []struct{ ID int64 }
			Orders  int
			Revenue json.Number
		}
		if err := json.Unmarshal(answer, &doc); err != nil {
			return 0, err
		}
		revenue := fmt.Sprintf("%.2f", 2.5*float64(size+1))
		if len(doc.Latest) == 0 || doc.Latest[0].ID != last || doc.Orders != size+1 || doc.Revenue.String() != revenue {
			return 0, fmt.Errorf("the document is %s, want order %d, %d orders and a revenue of %s", answer, last, size+1, revenue)
		}
		return took, nil
	}
	if _, err := d.ask(ctx, 1, add); err != nil {
		return phase{}, err
	}
	return d.withUsage(func() (phase, error) { return d.ask(ctx, 1, add) })
}

// startOwn creates the tables of a view, and runs a daemon until the view can be read from Redis. The caller stops the
// daemon, and closes the connection to the source.
func (r *round) startOwn(ctx context.Context, name string, what subject, fill []string) (*daemon, *pgx.Conn, error) {
	for _, table := range what.Tables {
		fill = append(fill, "ALTER PUBLICATION "+publication+" ADD TABLE "+table, "VACUUM (FREEZE, ANALYZE) "+table)
	}
	if err := execAll(ctx, r.database.url, fill...); err != nil {
		return nil, nil, err
	}
	d, err := r.startNew(ctx, sinkRedis, name, what)
	if err != nil {
		return nil, nil, err
	}
	conn, err := pgx.Connect(ctx, r.database.url)
	if err != nil {
		return nil, nil, errors.Join(err, d.stop())
	}
	return d, conn, nil
}

// readAfterCommit reads a document, "view/id", with a token for everything that has committed. It returns how long the
// request took. waitFor is the parameter wait_for.
func (d *daemon) readAfterCommit(ctx context.Context, conn *pgx.Conn, document, waitFor string) (answer []byte, took time.Duration, err error) {
	var token string
	if err := conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&token); err != nil {
		return nil, 0, err
	}
	url := fmt.Sprintf("%s/v1/views/%s?wait=30s&after=%s", d.base, document, token) + "&wait_for=" + waitFor
	began := time.Now()
	answer, code, err := get(ctx, url)
	if err != nil || code != http.StatusOK {
		return nil, 0, refused("read "+document, answer, code, err)
	}
	return answer, time.Since(began), nil
}
