package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// query is a request to the API, with the same request to the sink itself.
type query struct {
	name   string
	sink   string
	path   func(n int) string // below the view's
	direct func(ctx context.Context, n int) error
}

// measureQueries measures the largest rate of requests to the API. Its limit is the rate of the same requests to the
// sinks.
func measureQueries(ctx context.Context, r *round) (samples []sample, err error) {
	options, err := redis.ParseURL(r.stack.Redis())
	if err != nil {
		return nil, fmt.Errorf("url of Redis: %w", err)
	}
	options.DisableIdentity, options.PoolSize = true, idClients
	server := redis.NewClient(options)
	defer func() { err = errors.Join(err, server.Close()) }()
	for _, sink := range []string{sinkPostgres, sinkRedis} {
		byID, err := r.measureByID(ctx, sink, server)
		if err != nil {
			return nil, fmt.Errorf("get from %s: %w", sink, err)
		}
		samples = append(samples, byID...)
	}
	for _, q := range r.queries(server) {
		d, err := r.ordersIn(ctx, q.sink)
		if err != nil {
			return nil, err
		}
		direct, err := r.ask(ctx, queryClients, func(ctx context.Context, n int) (time.Duration, error) {
			return timed(func() error { return q.direct(ctx, n) })
		})
		if err != nil {
			return nil, fmt.Errorf("%s, asking the sink: %w", q.name, err)
		}
		watch, err := d.watch()
		if err != nil {
			return nil, err
		}
		p, err := r.ask(ctx, queryClients, func(ctx context.Context, n int) (time.Duration, error) {
			return timed(func() error {
				answer, code, err := get(ctx, d.base+"/v1/views/"+orders.Name+q.path(n))
				if err != nil || code != http.StatusOK {
					return refused(q.name, answer, code, err)
				}
				return nil
			})
		})
		if err != nil {
			return nil, err
		}
		used, err := watch.stop("", 0)
		if err != nil {
			return nil, err
		}
		p.usage = used.usage
		limit, own := direct.sample("sink "+q.name, "requests of "+fmt.Sprint(queryClients)+" clients to "+q.sink), p.sample("query "+q.name, "the same through the API")
		limit.Limit = "sink"
		for _, s := range []sample{limit, own} {
			s.Sink, s.Apart = "query "+q.name, true
			samples = append(samples, s)
		}
	}
	return samples, nil
}

func (r *round) queries(server *redis.Client) []query {
	documents := r.place(sinkRedis, orders).at
	lookups := strings.TrimSuffix(documents, "d:") + "l:customer_id:"
	customer := func(n int) int { return 3 + n%max(1, r.options.orders/ordersOfOther-3) } // without many orders
	status := func(n int) string { return []string{"new", "packed", "shipped"}[n%3] }
	index := r.place(sinkElasticsearch, orders).at
	return []query{
		{
			name: "lookup", sink: sinkRedis, path: func(n int) string { return fmt.Sprint("?customer_id=", customer(n)) },
			direct: func(ctx context.Context, n int) error {
				ids, err := server.ZRange(ctx, lookups+fmt.Sprint(customer(n)), 0, -1).Result()
				if err != nil || len(ids) == 0 {
					return errors.Join(fmt.Errorf("%d orders of customer %d", len(ids), customer(n)), err)
				}
				for i := range ids {
					ids[i] = documents + ids[i]
				}
				return server.MGet(ctx, ids...).Err()
			},
		},
		{
			name: "search", sink: sinkElasticsearch,
			path: func(n int) string {
				return "/search?sort=-placed_at&size=10&single_page=true&filter=status:" + status(n)
			},
			direct: func(ctx context.Context, n int) error {
				answer, code, err := exchange(ctx, http.MethodPost, index+"/_search", strings.NewReader(fmt.Sprintf(
					`{"size":10,"query":{"bool":{"filter":[{"term":{"status":%q}}]}},"sort":[{"placed_at":"desc"}]}`, status(n))))
				if err != nil || code != http.StatusOK {
					return refused("search", answer, code, err)
				}
				return nil
			},
		},
	}
}
