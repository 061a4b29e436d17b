package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"
)

// liveRates are the rates at which latencies are measured, in transactions per second.
var liveRates = []int{500, 2000}

// live is a view of the backlog's table that only these workloads use.
var live = itemsOf("live", table)

// place is where the documents of a view are in a sink.
type place struct {
	sink string
	// at is the beginning of the documents' keys in Redis, the URL of the index in Elasticsearch, or a query by id in
	// Postgres.
	at  string
	url string // of the database, in Postgres
	// find replaces the other fields. It returns when a document has a mark. Default none.
	find func(id, mark string) error
}

// watch starts to measure when documents arrive in the place.
func (p place) watch(ctx context.Context, redis string, rate int) (arrivals, func() error, error) {
	if p.find != nil {
		return &indexArrivals{every: max(1, rate/looksAtSecond), find: p.find}, func() error { return nil }, nil
	}
	switch p.sink {
	case sinkElasticsearch:
		return watchIndex(ctx, p.at, rate), func() error { return nil }, nil
	case sinkPostgres:
		return watchTable(ctx, p.url, p.at, rate)
	}
	keys, err := watchKeys(ctx, redis, p.at)
	if err != nil {
		return nil, nil, err
	}
	return keys, keys.close, nil
}

// place returns where the daemon writes the documents of a view.
func (r *round) place(sink string, what subject) place {
	switch sink {
	case sinkElasticsearch:
		return place{sink: sink, at: r.stack.Elasticsearch() + "/" + r.prefix + what.Name}
	case sinkPostgres:
		return place{sink: sink, at: "SELECT document::text FROM lanternist_views." + what.Name + " WHERE _id = $1", url: r.viewsURL}
	}
	return place{sink: sink, at: r.prefix + "{" + what.Name + "}:g1:d:"}
}

// measureLive measures the time from COMMIT until a changed document is in the sink, at steady rates. The limit is a
// minimal relay, which is measured first.
func measureLive(sink string) func(context.Context, *round) ([]sample, error) {
	return func(ctx context.Context, r *round) ([]sample, error) {
		raw, err := r.liveRelay(ctx, sink)
		if err != nil {
			return nil, fmt.Errorf("relay: %w", err)
		}
		own, err := r.liveDaemon(ctx, sink)
		if err != nil || sink != sinkRedis {
			return append(raw, own...), err
		}
		joined, err := r.liveOrders(ctx, sink)
		return append(append(raw, own...), joined...), err
	}
}

func (r *round) liveRelay(ctx context.Context, sink string) (samples []sample, err error) {
	to := place{sink: sink, at: r.prefix + "relay:"}
	var write func(context.Context, []document) error
	switch sink {
	case sinkElasticsearch:
		t := task{Source: r.database.url, Elasticsearch: r.stack.Elasticsearch(), Prefix: r.prefix + "relay-", Subject: items}
		if err := createIndex(ctx, t); err != nil {
			return nil, err
		}
		to.at = t.Elasticsearch + "/" + t.Prefix + items.Name
		write = relayToElasticsearch(to.at)
	case sinkPostgres:
		if to.url, err = r.viewsDatabase(ctx); err != nil {
			return nil, err
		}
		pool, err := pgxpool.New(ctx, to.url)
		if err != nil {
			return nil, fmt.Errorf("url of Postgres: %w", err)
		}
		defer pool.Close()
		if _, err := pool.Exec(ctx, upsertTable); err != nil {
			return nil, err
		}
		to.at, write = "SELECT doc::text FROM raw WHERE id = $1", relayToPostgres(pool)
	default:
		client, err := openRedis(r.stack.Redis())
		if err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, client.Close()) }()
		write = relayToRedis(client, to.at)
	}
	relay, err := startRelay(ctx, r.database.url, r.slot("relay_"+sink), write)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, relay.close()) }()
	for _, rate := range liveRates {
		p, err := r.changes(ctx, r.itemChanges(to, rate))
		if err != nil {
			return nil, err
		}
		s := p.rawSample(liveLimit(sink, rate), "relay", 1)
		s.About = "from COMMIT; the stream written to the sink as it comes"
		samples = append(samples, s)
	}
	return samples, nil
}

func (r *round) liveDaemon(ctx context.Context, sink string) (samples []sample, err error) {
	d, err := r.startNew(ctx, sink, "live-"+sink, live)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	for _, rate := range liveRates {
		s, err := d.live(ctx, r.itemChanges(r.place(sink, live), rate), "live")
		if err != nil {
			return nil, err
		}
		s.About = "from COMMIT until it is in the sink; rows as they are"
		samples = append(samples, s)
	}
	if err := d.awaitAllViews(ctx); err != nil { // not every change was measured
		return samples, err
	}
	return samples, d.verify(ctx, live)
}

// liveOrders is liveDaemon with joined documents. The changes are changes of items.
func (r *round) liveOrders(ctx context.Context, sink string) (samples []sample, err error) {
	d, err := r.ordersIn(ctx, sink)
	if err != nil {
		return nil, err
	}
	for _, rate := range liveRates {
		s, err := d.live(ctx, changes{what: orders, to: r.place(sink, orders), keys: r.options.orders, rate: rate}, "live orders")
		if err != nil {
			return nil, err
		}
		s.About = "from COMMIT until it is in the sink; joined documents"
		samples = append(samples, s)
	}
	return samples, nil
}

// live measures changes, and the resources that the daemon uses meanwhile. Their limit is the relay.
func (d *daemon) live(ctx context.Context, c changes, name string) (s sample, err error) {
	p, err := d.withUsage(func() (phase, error) { return d.changes(ctx, c) })
	s = p.sample(fmt.Sprintf("%s %s %d/s", name, d.sink, c.rate), "")
	s.Sink, s.Apart = liveLimit(d.sink, c.rate), true
	return s, err
}

// liveLimit returns the sample.Sink that connects a latency with that of the relay.
func liveLimit(sink string, rate int) string { return fmt.Sprintf("%s %d/s", sink, rate) }
