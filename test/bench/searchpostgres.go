package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/jackc/pgx/v5"
)

// searchSQL has the queries of one search: a page, the total and a facet, as an application would send them to the SQL
// view.
var searchSQL = []string{
	"SELECT document::text FROM lanternist_views.loaded WHERE status = ANY ($1) ORDER BY updated_at DESC LIMIT 21",
	"SELECT count(*)::text FROM (SELECT FROM lanternist_views.loaded WHERE status = ANY ($1) LIMIT 10001) AS counted",
	"SELECT status || count(*) FROM lanternist_views.loaded WHERE status = ANY ($1) GROUP BY status",
}

// measureSearchPostgres measures searches in the table that load-postgres has filled, one after the other. A search has
// a filter that matches a third of the documents, a facet, a total, and a page sorted by time.
func measureSearchPostgres(ctx context.Context, r *round) (_ []sample, err error) {
	d, err := r.startNew(ctx, sinkPostgres, "load-"+sinkPostgres, loaded)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	conn, err := pgx.Connect(ctx, r.viewsURL)
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	statuses := [][]string{{"new", "paid"}, {"packed", "shipped"}, {"delivered", "returned"}}
	direct, err := r.ask(ctx, 1, func(ctx context.Context, n int) (time.Duration, error) {
		var batch pgx.Batch
		for _, sql := range searchSQL {
			batch.Queue(sql, statuses[n%3])
		}
		return timed(func() error { return conn.SendBatch(ctx, &batch).Close() })
	})
	if err != nil {
		return nil, fmt.Errorf("search by SQL: %w", err)
	}
	own, err := r.ask(ctx, 1, func(ctx context.Context, n int) (time.Duration, error) {
		url := fmt.Sprintf("%s/v1/views/%s/search?filter=status:%s,%s&facets=status&sort=-updated_at&size=20", d.base, loaded.Name, statuses[n%3][0], statuses[n%3][1])
		return timed(func() error {
			_, err := fetch(ctx, "search", http.MethodGet, url, nil)
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	const line = "search postgres"
	limit, through := direct.sample("sink "+line, "page, total and facet by SQL, one search after the other"), own.sample(line, "the same through the API")
	return pair("sink", limit, through), nil
}
