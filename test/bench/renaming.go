package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
)

// products is a view in which the name of a brand is part of many documents.
var products = subject{
	Name: "products", Tables: []string{"public.bench_branded", "public.bench_brands"}, Cache: "{}",
	View: `view: products
from: public.bench_branded
fields:
  id:
  title:
  brand: {one: public.bench_brands, on: {id: brand_id}, fields: {name: }}
`,
	Change: "UPDATE bench_branded SET title = $2 WHERE id = $1",
}

// lineRenaming is the name of the workload, and the sample.Sink that connects its lines.
const lineRenaming = "renaming"

// unrelatedProduct is the id of the product that is read. Its brand, 0, is never renamed.
const unrelatedProduct = 0

// measureRenaming measures how long a client waits for its own write while the documents of a renamed brand are written.
// The sizes of the brands depend on -rows. The limit is the same read without a renaming.
func measureRenaming(ctx context.Context, r *round) (samples []sample, err error) {
	sizes := []int{max(1, r.options.rows/5), r.options.rows * 2}
	fill := []string{
		"CREATE TABLE bench_brands (id bigint PRIMARY KEY, name text NOT NULL)",
		"CREATE TABLE bench_branded (id bigserial PRIMARY KEY, brand_id bigint NOT NULL, title text NOT NULL)",
		fmt.Sprintf("INSERT INTO bench_brands VALUES (0, 'a name'); INSERT INTO bench_branded VALUES (%d, 0, '')", unrelatedProduct),
	}
	for _, size := range sizes { // the id of a brand is its size
		fill = append(fill, fmt.Sprintf("INSERT INTO bench_brands VALUES (%d, 'a name')", size),
			fmt.Sprintf("INSERT INTO bench_branded (brand_id, title) SELECT %[1]d, bench_note(n) FROM generate_series(1, %[1]d) AS n", size))
	}
	d, conn, err := r.startOwn(ctx, lineRenaming, products, fill)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close(context.WithoutCancel(ctx)), d.stop()) }()
	idle, err := d.readUnrelated(ctx, conn, 0, "")
	if err != nil {
		return nil, err
	}
	limit := idle.sample("token read", "one client changes a product, and reads it with its token; nothing else happens")
	limit.Sink, limit.Apart, limit.Limit = lineRenaming, true, "idle"
	samples = append(samples, limit)
	for _, size := range sizes {
		for _, waitFor := range []string{"sink", "mirror"} {
			p, err := d.readUnrelated(ctx, conn, size, waitFor)
			if err != nil {
				return samples, fmt.Errorf("brand with %d products, wait_for=%s: %w", size, waitFor, err)
			}
			s := p.sample(fmt.Sprintf("renaming %s, %s", thousands(float64(size)), waitFor), "the same, while another brand with so many products is renamed")
			s.Sink, s.Apart = lineRenaming, true
			samples = append(samples, s)
		}
	}
	return samples, nil
}

// readUnrelated changes and reads one product repeatedly. Unless brand is 0, it renames that brand before a change
// whenever the sink has the last name. Only the reads are measured. It returns when the sink has everything.
func (d *daemon) readUnrelated(ctx context.Context, conn *pgx.Conn, brand int, waitFor string) (phase, error) {
	d.stretches++
	document := fmt.Sprintf("%s/%d", products.Name, unrelatedProduct)
	var renamed pglogrepl.LSN
	p, err := d.ask(ctx, 1, func(ctx context.Context, n int) (time.Duration, error) {
		mark := fmt.Sprintf("mark %d.%d.", d.stretches, n)
		s, err := d.until(ctx, func(status) bool { return true })
		if err != nil {
			return 0, err
		}
		if brand != 0 && pglogrepl.LSN(s.Projectors[0].LSN) >= renamed {
			if _, err := conn.Exec(ctx, "UPDATE bench_brands SET name = $2 WHERE id = $1", brand, mark); err != nil {
				return 0, err
			}
			if renamed, err = currentPosition(ctx, conn); err != nil {
				return 0, err
			}
		}
		if _, err := conn.Exec(ctx, products.Change, unrelatedProduct, mark); err != nil {
			return 0, err
		}
		answer, took, err := d.readAfterCommit(ctx, conn, document, waitFor)
		if err == nil && !strings.Contains(string(answer), mark) {
			err = fmt.Errorf("the document is %s, want the title %q", answer, mark)
		}
		return took, err
	})
	if err != nil {
		return p, err
	}
	_, _, err = d.readAfterCommit(ctx, conn, document, "sink")
	return p, err
}
