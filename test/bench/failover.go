package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/natsproc"
)

const (
	failoverRate    = 100                  // commits per second
	failoverLook    = 5 * time.Millisecond // pause between two reads of the document; the error of a measured time
	failoverTimeout = 2 * time.Hour        // of a workload
	failoverWithin  = 3 * time.Minute      // of one fault, with its recovery
)

// failoverSection has further keys of the section cluster. Tests shorten the timeout.
var failoverSection = ""

// failure is a fault of a cluster.
type failure struct {
	name, about string
	keepsLeader bool // no other node has to take over
	// begin causes the fault, and returns the function that ends it.
	begin func(ctx context.Context, leader *node) (end func() error, err error)
}

var (
	leaderKilled = failure{name: "killed", about: "SIGKILL to the leader", begin: func(ctx context.Context, n *node) (func() error, error) {
		return func() error { return n.start(ctx) }, n.kill()
	}}
	leaderStopped = failure{name: "stopped", about: "SIGSTOP to the leader", begin: func(_ context.Context, n *node) (func() error, error) {
		return func() error { return n.process.Signal(syscall.SIGCONT) }, n.process.Signal(syscall.SIGSTOP)
	}}
	leaderCutOff = failure{name: "cut off", about: "no packet from or to the leader", begin: func(_ context.Context, n *node) (func() error, error) {
		for _, proxy := range n.proxies {
			proxy.Hold(faultproxy.Both)
		}
		return func() (err error) {
			for _, proxy := range n.proxies {
				err = errors.Join(err, proxy.Heal())
			}
			return err
		}, nil
	}}
)

// measureFailover measures the failures of a leader whose state is in the source's database.
func measureFailover(ctx context.Context, r *round) ([]sample, error) {
	plan := clusterPlan{name: "failover", state: r.database.url, journal: "schema: lanternist_failover"}
	return r.failovers(ctx, plan, "failover ", leaderKilled, leaderStopped, leaderCutOff)
}

// measureFailoverJetStream measures the loss of the leader, and of the NATS server that leads the journal's stream.
func measureFailoverJetStream(ctx context.Context, r *round) (_ []sample, err error) {
	servers, err := natsproc.Start(ctx, filepath.Join(r.dir, "failover-nats"), 3)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, servers.Close()) }()
	streamLeader := failure{name: "stream leader", about: "SIGKILL to the NATS server that leads the stream", keepsLeader: true}
	streamLeader.begin = func(ctx context.Context, _ *node) (func() error, error) {
		server, err := servers.StreamLeader(ctx, "failover")
		if err != nil {
			return nil, err
		}
		return server.Start, server.Kill()
	}
	plan := clusterPlan{name: "failover_nats", state: servers.URL(), journal: "stream: failover, replicas: 3"}
	return r.failovers(ctx, plan, "jetstream ", leaderKilled, streamLeader)
}

// failovers changes one row every 10 ms, and causes each failure repeatedly in two nodes.
func (r *round) failovers(ctx context.Context, plan clusterPlan, prefix string, failures ...failure) (samples []sample, err error) {
	view := itemsOf(plan.name, table)
	plan.nodes, plan.views, plan.section, plan.proxies = 2, []subject{view}, failoverSection, true
	c, err := r.startCluster(ctx, plan)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	over, seen := make(chan struct{}), &changeWatch{}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		t := traffic{rate: failoverRate, count: failoverRate * int(failoverTimeout.Seconds()), until: over}
		t.commit = func(ctx context.Context, conn *pgx.Conn, n int) error {
			_, err := conn.Exec(ctx, view.Change, lastKey, fmt.Sprint("commit ", n))
			return err
		}
		_, _, err := t.run(ctx, r.database.url)
		return err
	})
	g.Go(func() error {
		return seen.run(ctx, r.stack.Redis(), fmt.Sprint(r.place(sinkRedis, view).at, lastKey), over)
	})
	g.Go(func() error {
		defer close(over)
		for _, f := range failures {
			began, gaps := time.Now(), make([]time.Duration, r.options.failovers)
			for i := range gaps {
				var err error
				if gaps[i], err = c.fail(ctx, f, seen); err != nil {
					return fmt.Errorf("%s, number %d: %w", f.name, i+1, err)
				}
			}
			p := phase{Operations: len(gaps), Seconds: time.Since(began).Seconds(), Latency: latencyOf(gaps)}
			s := p.sample(prefix+f.name, fmt.Sprintf("%s, %d times; the longest time without a new document", f.about, len(gaps)))
			s.Apart = true
			samples = append(samples, s)
		}
		return nil
	})
	err = g.Wait()
	return samples, err
}

// fail causes a failure once. It returns the longest time without a new document, from before the failure until all
// nodes are ready again.
func (c cluster) fail(ctx context.Context, f failure, seen *changeWatch) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, failoverWithin)
	defer cancel()
	// The pause gives the failure a random place between two heartbeats.
	if err := errors.Join(seen.await(ctx), backoff.Sleep(ctx, rand.N(500*time.Millisecond))); err != nil {
		return 0, err
	}
	leader, err := c.steady(ctx)
	if err != nil {
		return 0, err
	}
	seen.takeLongest()
	end, err := f.begin(ctx, leader)
	if err != nil {
		return 0, err
	}
	if other := c[1-(leader.name[0]-'a')]; !f.keepsLeader {
		if _, err := other.untilRoster(ctx, func(r roster) bool { return r.Leader == other.name }); err != nil {
			return 0, err
		}
	}
	if err := errors.Join(seen.await(ctx), end()); err != nil {
		return 0, err
	}
	if _, err := c.steady(ctx); err != nil {
		return 0, err
	}
	err = seen.await(ctx)
	return seen.takeLongest(), err
}

// changeWatch measures the times between the changes of a key in Redis.
type changeWatch struct {
	mu      sync.Mutex
	changes int
	longest time.Duration
}

// run reads the key until over is closed.
func (w *changeWatch) run(ctx context.Context, url, key string, over <-chan struct{}) error {
	db, err := openRedis(url)
	if err != nil {
		return err
	}
	defer db.Close()
	for last, changed := "", time.Now(); ; {
		value, err := db.Get(ctx, key).Result()
		if err != nil {
			return fmt.Errorf("read %s: %w", key, err)
		}
		if value != last {
			w.mu.Lock()
			w.changes, w.longest = w.changes+1, max(w.longest, time.Since(changed))
			w.mu.Unlock()
			last, changed = value, time.Now()
		}
		select {
		case <-over:
			return nil
		case <-time.After(failoverLook):
		}
	}
}

// await waits for ten changes. Fewer could be changes that were on their way when a failure began.
func (w *changeWatch) await(ctx context.Context) error {
	for want := w.count() + 10; w.count() < want; {
		if err := backoff.Sleep(ctx, failoverLook); err != nil {
			return fmt.Errorf("the document does not change: %w", err)
		}
	}
	return nil
}

func (w *changeWatch) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.changes
}

// takeLongest returns the longest time between two changes since its last call.
func (w *changeWatch) takeLongest() (longest time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	longest, w.longest = w.longest, 0
	return longest
}
