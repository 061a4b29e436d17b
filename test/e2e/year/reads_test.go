package year

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/lanternist/lanternist/test/devstack/redisstack"
)

// orderViews has the same documents in each sink.
var orderViews = []string{"orders_postgres", "orders_cache", "orders_search"}

// order has the fields of a document that single reads check.
type order struct {
	CustomerID int `json:"customer_id"`
	Rev        int64
	Total      *int
}

func (o order) isForbidden() bool { return o.CustomerID != 1 || o.Total != nil }

// reads judges reads without a token.
type reads struct {
	*run
	sinkDown map[string]*outages // by view, according to the test's own connections
	behind   *outages
	count    atomic.Int64

	mu     sync.Mutex
	failed []failedRead
}

type failedRead struct {
	span
	node         *node
	view, caller string
	err          error
}

func startReads(y *world) *reads {
	r := &reads{run: y.run, behind: &y.tokens.behind, sinkDown: map[string]*outages{}}
	for _, view := range orderViews {
		r.sinkDown[view] = &outages{}
		for _, n := range y.nodes {
			turn := 0
			y.every(150*time.Millisecond, func() { turn++; r.read(n, view, turn) })
		}
	}
	db := y.application()
	r.watchSink("orders_postgres", func() error { return db.exec("SELECT") })
	r.watchSink("orders_cache", redisCheck(y))
	return r
}

func (r *reads) watchSink(view string, check func() error) {
	r.must(check())
	was := true
	r.every(200*time.Millisecond, func() {
		began, is := time.Now(), check() == nil
		r.sinkDown[view].observe(began, is)
		if is != was {
			r.logf("the sink of %s answers: %t", view, is)
		}
		was = is
	})
}

// redisCheck returns a check of the primary that has the orders. After a failure, a new client looks for the primary.
func redisCheck(y *world) func() error {
	logging.Disable()
	options := redis.UniversalOptions{Addrs: y.redis.Addrs(), MaxRetries: -1, MaxRedirects: -1, DialerRetries: 1}
	if y.report.Redis == "Sentinel" {
		options.MasterName = redisstack.MasterName
	}
	client := redis.NewUniversalClient(&options)
	y.t.Cleanup(func() { client.Close() })
	return func() error {
		ctx, cancel := context.WithTimeout(y.ctx, time.Second)
		defer cancel()
		err := client.Get(ctx, "lanternist:{orders_cache}:live").Err()
		if err == nil || errors.Is(err, redis.Nil) {
			return nil
		}
		client.Close()
		client = redis.NewUniversalClient(&options)
		return err
	}
}

// read makes one of several kinds of reads. Each must find a document, except that of a forbidden one.
func (r *reads) read(n *node, view string, turn int) {
	f := failedRead{from: time.Now(), node: n, view: view, caller: []string{operator, customer}[turn%2]}
	var page struct{ Documents []struct{ Document order } }
	var one order
	switch turn % 10 {
	case 0, 5:
		if f.err = n.get(f.caller, listPath(view, 5), &page); f.err == nil && len(page.Documents) == 0 {
			r.violated("node %s lists no documents of %s", n.name, view)
		}
	case 3:
		if f.err = n.get(customer, "/v1/views/"+view+"/2", &one); f.err == nil {
			r.violated("node %s shows the customer order 2 of %s", n.name, view)
		} else if hasStatus(f.err, http.StatusNotFound) {
			f.err = nil
		}
	default:
		if f.err = n.get(f.caller, "/v1/views/"+view+"/1", &one); f.err == nil {
			page.Documents = append(page.Documents, struct{ Document order }{one})
		}
	}
	f.to = time.Now()
	for _, d := range page.Documents {
		if f.caller == customer && d.Document.isForbidden() {
			r.violated("node %s shows the customer %+v of %s", n.name, d.Document, view)
		}
	}
	r.count.Add(1)
	if f.err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.failed = append(r.failed, f)
	}
}

// judge counts the reads that have failed since the last call, by their excuse.
func (r *reads) judge(e *Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	alike := map[string][]failedRead{}
	for _, f := range r.failed {
		answer, answered := errors.AsType[*statusError](f.err)
		unavailable := answered && answer.status >= http.StatusInternalServerError
		switch {
		case (unavailable || !answered) && f.node.down.overlaps(f.span):
			e.NodeDown++
		case unavailable && r.sinkDown[f.view].overlaps(f.span):
			e.SinkDown++
		case unavailable && f.caller == customer && r.isBeyondBound(f, e):
			e.TooStale++
		default:
			e.Failed++
			key := fmt.Sprint(f.node.name, f.view, f.caller)
			alike[key] = append(alike[key], f)
		}
	}
	r.failed = nil
	for _, all := range alike {
		r.violated("%d reads without a token failed from %s to %s (restricted: %t): %v",
			len(all), clock(all[0].from), clock(all[len(all)-1].to), all[0].caller == customer, all[0].err)
	}
}

// maxStaleness is access.max_staleness.
const maxStaleness = 5 * time.Second

// isBeyondBound reports whether tokens had been late for longer than the bound. A shorter time is enough if the answer
// names the bound, because a daemon that has just started does not know the age of its documents.
func (r *reads) isBeyondBound(f failedRead, e *Event) bool {
	if strings.Contains(f.err.Error(), "access.max_staleness") {
		// A Redis that has lost writes can be repaired between two tokens.
		return r.behind.overlaps(f.span) || f.view == "orders_cache" && strings.Contains(e.Kind, "redis-failover")
	}
	return r.behind.overlapsAfter(maxStaleness, f.span)
}
