package executor

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/faultpoint"
)

// leaseMargin is by how much a lease outlasts the timeout of an attempt.
const leaseMargin = 5 * time.Second

// request is the content of a pending call.
type request struct {
	process.Request
	Step          string        `json:"step"`
	Undo          bool          `json:"undo,omitempty"`
	Key           string        `json:"key"`
	Retry         process.Retry `json:"retry"`
	CorrelationID string        `json:"correlation_id,omitempty"`
	// Personal reports that the request has values of rows. Errors may repeat them, so their texts are not stored.
	Personal bool `json:"personal,omitempty"`
	// Refusal is why the request is not sent: one of its rows does not exist.
	Refusal string `json:"refusal,omitempty"`
	// StartCorrelationID is that of the instance's first event, if it is not CorrelationID.
	StartCorrelationID string          `json:"start_correlation_id,omitempty"`
	Trace              process.Trace   `json:"trace,omitzero"`
	Metadata           json.RawMessage `json:"metadata,omitempty"` // of the instance
	// Ended is the number of attempts that have been rescheduled. If more have begun, the row's due is the end of a lease.
	Ended int `json:"ended,omitempty"`
	// OpenUntil is the end of the lease of the last attempt without a response, as Postgres writes it. The service may
	// work on the request until then.
	OpenUntil string `json:"open_until,omitempty"`
}

// call is an attempt for which this program has the lease.
type call struct {
	request
	stream, id string
	attempt    int
	blocked    bool // the attempt before met a configuration error
	followed   bool // more calls are waiting; their commits make that of an SQL step durable
	process    *process.Process
	client     *client // for whose timeout the lease lasts; nil if the caller of SQL steps has leased the call
}

// caller makes the calls to one service, or all SQL calls. So a slow service delays no other.
type caller struct {
	x      *Executor
	target string
	wake   signal

	settings atomic.Pointer[callerSettings]
	removed  atomic.Bool // the service is not configured any more

	queue   chan []*call    // from which idle workers receive: one call, or those of a pipeline
	workers []chan struct{} // one for each worker, which ends when it is closed; belongs to run
	working sync.WaitGroup
	leased  atomic.Int64 // calls that run, or wait for a worker
	storing atomic.Int64 // results that are not stored yet
	took    atomic.Int64 // the duration of the last attempt
	backlog atomic.Bool  // more calls may be due than were leased
}

// callerSettings are the settings of a caller at one moment. A value is immutable.
type callerSettings struct {
	workers int
	timeout time.Duration
	client  *client // nil for SQL
}

// closeConnections closes the connections to the service that no request uses.
func (s *callerSettings) closeConnections() {
	if s.client != nil {
		s.client.http.CloseIdleConnections()
	}
}

// newCaller returns a caller without workers.
func newCaller(x *Executor, target string) *caller {
	c := &caller{x: x, target: target, wake: newSignal(), queue: make(chan []*call)}
	c.settings.Store(&callerSettings{})
	return c
}

// concurrency returns how many calls may run at once.
func (c *caller) concurrency() int { return c.settings.Load().workers }

// While attempts are fast, a caller leases more calls than it can run at once, because each lease costs a transaction.
const (
	fastAttempt = 50 * time.Millisecond
	aheadFactor = 8
	// maxQueued is how long a leased call waits for a worker. It is below leaseMargin.
	maxQueued = time.Second
)

// free returns how many calls to lease.
func (c *caller) free() int {
	limit, leased := c.concurrency(), int(c.leased.Load())
	if took := time.Duration(c.took.Load()); took > 0 && took < fastAttempt && leased <= 2*limit {
		limit *= aheadFactor
	}
	return min(limit-leased, maxChanges-int(c.storing.Load()))
}

// isBehind reports whether all workers are busy, and more calls may be due than are leased.
func (c *caller) isBehind() bool { return c.backlog.Load() && int(c.leased.Load()) >= c.concurrency() }

// run makes calls until the context ends, or the service is removed.
func (c *caller) run(ctx context.Context) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c.x.repeat(ctx, "call "+c.target, c.wake, func(limited context.Context) (time.Duration, error) {
		if dropped, err := c.dropIfUnused(limited); err != nil {
			return 0, err
		} else if dropped {
			stop()
			return 0, nil
		}
		if len(c.x.Processes()) == 0 {
			c.setWorkers(ctx, 0)
			c.settings.Load().closeConnections()
			return pollInterval, nil
		}
		c.setWorkers(ctx, c.concurrency())
		c.backlog.Store(true)
		free := c.free()
		if free <= 0 {
			return pollInterval, nil
		}
		calls, pause, err := c.lease(limited, free)
		c.backlog.Store(len(calls) == free)
		c.leased.Add(int64(len(calls)))
		if len(calls) > 0 {
			c.working.Go(func() { c.offer(ctx, calls) })
		}
		return pause, err
	})
	c.setWorkers(ctx, 0)
	c.working.Wait()
	c.settings.Load().closeConnections()
}

// setWorkers starts or ends workers until there are n. A worker finishes its attempt before it ends.
func (c *caller) setWorkers(ctx context.Context, n int) {
	for len(c.workers) < n {
		ended := make(chan struct{})
		c.workers = append(c.workers, ended)
		c.working.Go(func() { c.work(ctx, ended) })
	}
	for _, ended := range c.workers[n:] {
		close(ended)
	}
	c.workers = c.workers[:n]
}

const (
	leaseQuery = `UPDATE lanternist.pending SET due = now() + $4::interval, attempt = attempt + 1 WHERE ctid = ANY (ARRAY(
		SELECT ctid FROM lanternist.pending WHERE kind = 'call' AND target = $1 AND due <= now()
		   AND split_part(stream, '-', 1) = ANY (ARRAY(SELECT n FROM unnest($2::text[]) n WHERE NOT EXISTS (
		         SELECT FROM lanternist.pauses z WHERE (z.kind, z.name) IN (('process', n), ('service', $1)))))
		 ORDER BY due LIMIT $3 FOR UPDATE SKIP LOCKED))
		RETURNING stream, name, attempt, blocked, content`
	nextCallQuery = `SELECT least(min(due) - now(), $2::interval) FROM lanternist.pending WHERE kind = 'call' AND target = $1 AND due > now()`
	// The table is often nearly empty when a plan is cached.
	useIndexes = `SELECT set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
		set_config('jit', 'off', true), set_config('plan_cache_mode', 'force_generic_plan', true)`
)

// lease takes calls that are due, and returns the time until the next one is. If this program stops, they are due
// again when the lease ends.
func (c *caller) lease(ctx context.Context, most int) (calls []*call, pause time.Duration, err error) {
	now, settings := c.x.now(), c.settings.Load()
	var batch pgx.Batch
	batch.Queue(useIndexes)
	if settings.client == nil { // the commit of an SQL step makes its lease durable, too
		batch.Queue("SELECT set_config('synchronous_commit', 'off', true)")
	}
	batch.Queue(leaseQuery, c.target, now.names, most, settings.timeout+leaseMargin).Query(func(rows pgx.Rows) (err error) {
		calls, err = pgx.CollectRows(rows, func(row pgx.CollectableRow) (*call, error) {
			one := &call{client: settings.client}
			err := row.Scan(&one.stream, &one.id, &one.attempt, &one.blocked, &one.request)
			name, _, _ := strings.Cut(one.stream, "-")
			one.process = now.process(name)
			return one, err
		})
		return err
	})
	batch.Queue(nextCallQuery, c.target, pollInterval).QueryRow(func(row pgx.Row) error { return row.Scan(&pause) })
	if err := c.x.pool.SendBatch(ctx, &batch).Close(); err != nil {
		return nil, 0, err
	}
	return calls, pause, nil
}

// offer hands leased calls to the workers. It defers those for which no worker becomes idle in time.
func (c *caller) offer(ctx context.Context, calls []*call) {
	waiting, cancel := context.WithTimeout(ctx, maxQueued)
	defer cancel()
	for _, group := range c.x.group(calls, c.concurrency()) {
		faultpoint.Hit("process", "leased")
		if waiting.Err() == nil {
			select {
			case c.queue <- group:
				continue
			case <-waiting.Done():
			}
		}
		c.took.Store(int64(maxQueued))
		for _, one := range group {
			c.working.Go(func() { c.complete(ctx, one, outcome{class: deferred}) })
		}
	}
}

// work makes attempts until ended is closed. A goroutine for each attempt would have to grow its stack every time.
func (c *caller) work(ctx context.Context, ended <-chan struct{}) {
	for {
		select {
		case group := <-c.queue:
			began := time.Now()
			outcomes := c.attempt(ctx, group)
			c.took.Store(int64(time.Since(began)) / int64(len(group)))
			for n, one := range group {
				if outcomes[n].class != deferred {
					c.x.measure(one.process.Name, func() {
						c.x.metrics.calls.WithLabelValues(one.process.Name, c.target, string(outcomes[n].class)).Inc()
					})
				}
				c.working.Go(func() { c.complete(ctx, one, outcomes[n]) })
			}
		case <-ended:
			return
		}
	}
}

// attempt makes the calls of a group, and returns an outcome for each.
func (c *caller) attempt(ctx context.Context, group []*call) []outcome {
	if len(group) > 1 {
		for n, one := range group {
			one.followed = n < len(group)-1 || c.backlog.Load()
		}
		return c.x.callPipeline(ctx, group)
	}
	group[0].followed = int(c.leased.Load()) > c.concurrency()
	return []outcome{c.x.attempt(ctx, group[0])}
}

// complete stores the outcome of a leased call.
func (c *caller) complete(ctx context.Context, one *call, o outcome) {
	faultpoint.Hit("process", "called")
	c.storing.Add(1)
	c.leased.Add(-1)
	c.refill()
	if err := c.x.finish(ctx, one, o); err != nil && ctx.Err() == nil {
		c.x.log.Warn("result not stored; the call is repeated when its lease ends", "stream", one.stream, "step", one.Step, "error", err)
	}
	if c.storing.Add(-1); o.class == failed || o.class == deferred {
		c.wake.raise()
	}
	c.refill()
}

// refill wakes the caller if calls are waiting and it has room for them.
func (c *caller) refill() {
	if c.backlog.Load() && c.free() > 0 {
		c.wake.raise()
	}
}

func (x *Executor) attempt(ctx context.Context, c *call) outcome {
	if c.Rows != nil {
		if o, fixed := x.fixRows(ctx, c); !fixed {
			return o
		}
	}
	if c.Refusal != "" {
		return outcome{class: refused, reason: c.Refusal}
	}
	if c.SQL != nil {
		return x.callSQL(ctx, c)
	}
	if c.HTTP == nil {
		return outcome{class: blocked, reason: "this version of Lanternist does not know the kind of the call"}
	}
	if err := x.renewKey(ctx, c); err != nil {
		return outcome{class: failed, reason: err.Error()}
	}
	if to := x.now().callers[c.HTTP.Service]; c.client == nil && to != nil { // the service was added after the decision
		c.client = to.settings.Load().client
	}
	if c.client != nil {
		return x.callHTTP(ctx, c)
	}
	return outcome{class: blocked, reason: fmt.Sprintf("the service %q is not configured", c.HTTP.Service)}
}
