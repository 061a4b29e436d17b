package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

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
	for _, sink := range []string{sinkPostgres, sinkRedis, sinkElasticsearch} {
		byID, err := r.measureByID(ctx, sink, server)
		if err != nil {
			return nil, fmt.Errorf("get from %s: %w", sink, err)
		}
		samples = append(samples, byID...)
	}
	lookups, err := r.measureLookups(ctx, server)
	if err != nil {
		return nil, fmt.Errorf("lookup: %w", err)
	}
	searches, err := r.measureSearches(ctx)
	if err != nil {
		return nil, fmt.Errorf("search: %w", err)
	}
	return slices.Concat(samples, lookups, searches), nil
}

// measureLookups measures reads of a customer's orders from Redis.
func (r *round) measureLookups(ctx context.Context, server *redis.Client) ([]sample, error) {
	d, err := r.ordersIn(ctx, sinkRedis)
	if err != nil {
		return nil, err
	}
	documents := r.place(sinkRedis, orders).at
	lookups := strings.TrimSuffix(documents, "d:") + "l:customer_id:"
	customer := func(n int) string { return strconv.Itoa(3 + n%max(1, r.options.orders/ordersOfOther-3)) } // without many orders
	return d.measureReads(ctx, "lookup", func(n int) string { return "?customer_id=" + customer(n) }, func(n int) error {
		ids, err := server.ZRange(ctx, lookups+customer(n), 0, -1).Result()
		if err != nil || len(ids) == 0 {
			return errors.Join(fmt.Errorf("%d orders of customer %s", len(ids), customer(n)), err)
		}
		for i := range ids {
			ids[i] = documents + ids[i]
		}
		return server.MGet(ctx, ids...).Err()
	})
}

// measureSearches measures pages of a sorted search in Elasticsearch.
func (r *round) measureSearches(ctx context.Context) ([]sample, error) {
	d, err := r.ordersIn(ctx, sinkElasticsearch)
	if err != nil {
		return nil, err
	}
	search := func(request func(status string) ([]byte, error)) (phase, error) {
		return r.ask(ctx, queryClients, func(_ context.Context, n int) (time.Duration, error) {
			return timed(func() error {
				_, err := request([]string{"new", "packed", "shipped"}[n%3])
				return err
			})
		})
	}
	direct, err := search(func(status string) ([]byte, error) {
		return fetch(ctx, "search", http.MethodPost, r.place(sinkElasticsearch, orders).at+"/_search", strings.NewReader(fmt.Sprintf(
			`{"size":10,"query":{"bool":{"filter":[{"term":{"status":%q}}]}},"sort":[{"placed_at":"desc"}]}`, status)))
	})
	if err != nil {
		return nil, err
	}
	p, err := d.withUsage(func() (phase, error) {
		return search(func(status string) ([]byte, error) {
			return fetch(ctx, "search", http.MethodGet, d.base+"/v1/views/"+orders.Name+"/search?sort=-placed_at&size=10&single_page=true&filter=status:"+status, nil)
		})
	})
	if err != nil {
		return nil, err
	}
	limit := direct.sample("sink search", fmt.Sprintf("requests of %d clients to %s", queryClients, sinkElasticsearch))
	own := p.sample("query search", "the same through the API")
	return pair("sink", limit, own), nil
}
