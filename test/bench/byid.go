package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
)

// idClients is the number of connections that read by id or by a lookup.
const idClients = 32

// measureByID measures reads by id.
func (r *round) measureByID(ctx context.Context, sink string, server *redis.Client) ([]sample, error) {
	d, err := r.ordersIn(ctx, sink)
	if err != nil {
		return nil, err
	}
	from, stride := r.place(sink, orders), strideFor(r.options.orders)
	id := func(n int) string { return strconv.Itoa(1 + n*stride%r.options.orders) }
	read := func(n int) error { return server.Get(ctx, from.at+id(n)).Err() }
	switch sink {
	case sinkElasticsearch:
		read = func(n int) error {
			_, err := fetch(ctx, "read by id", http.MethodPost, from.at+"/_mget", strings.NewReader(`{"ids":["`+id(n)+`"]}`))
			return err
		}
	case sinkPostgres:
		cfg, err := pgxpool.ParseConfig(from.url)
		if err != nil {
			return nil, err
		}
		cfg.MaxConns = idClients
		pool, err := pgxpool.NewWithConfig(ctx, cfg)
		if err != nil {
			return nil, err
		}
		defer pool.Close()
		read = func(n int) error { return pool.QueryRow(ctx, from.at, id(n)).Scan(new([]byte)) }
	}
	return d.measureReads(ctx, "get "+sink, func(n int) string { return "/" + id(n) }, read)
}

// measureReads measures requests for a path below that of the orders. read asks the sink for the same. A request needs
// the sink and an HTTP server, which share the processors, so the limit adds their times.
func (d *daemon) measureReads(ctx context.Context, name string, path func(n int) string, read func(n int) error) ([]sample, error) {
	body, code, err := get(ctx, d.base+"/v1/views/"+orders.Name+path(0))
	if err != nil || code != http.StatusOK {
		return nil, refused(name, body, code, err)
	}
	bare := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Write(body)
	}))
	defer bare.Close()
	if d.sink == sinkElasticsearch { // warm up the JVM
		if _, err := d.getOrders(ctx, d.base, path); err != nil {
			return nil, err
		}
	}
	stored, sinkErr := d.ask(ctx, idClients, func(_ context.Context, n int) (time.Duration, error) { return 0, read(n) })
	served, bareErr := d.getOrders(ctx, bare.URL, path)
	if err := errors.Join(sinkErr, bareErr); err != nil {
		return nil, err
	}
	own, err := d.withUsage(func() (phase, error) { return d.getOrders(ctx, d.base, path) })
	if err != nil {
		return nil, err
	}
	own.Latency = nil // rates are compared
	ofSink, ofServer := sample{phase: stored}.rate(), sample{phase: served}.rate()
	return []sample{
		{
			Name: "limit " + name, Sink: name, Limit: "limit", Apart: true, Operations: 1, Seconds: 1/ofSink + 1/ofServer,
			About: fmt.Sprintf("%d clients: the sink %s/s, a bare HTTP server %s/s", idClients, thousands(ofSink), thousands(ofServer)),
		},
		{Name: "query " + name, Sink: name, Apart: true, phase: own, About: "the same through the API"},
	}, nil
}

// getOrders reads orders from an HTTP server as fast as possible.
func (r *round) getOrders(ctx context.Context, base string, path func(n int) string) (p phase, err error) {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	connections := make([]*connection, idClients)
	for i := range connections {
		if connections[i], err = connectHTTP(ctx, new(net.Dialer), base); err != nil {
			return p, err
		}
	}
	return r.ask(ctx, idClients, func(_ context.Context, n int) (time.Duration, error) {
		res, err := connections[n%idClients].get("/v1/views/"+orders.Name+path(n), "")
		if err != nil {
			return 0, err
		}
		_, err = io.Copy(io.Discard, res.Body)
		return 0, errors.Join(err, res.Body.Close())
	})
}
