package executor

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/backoff"
)

// Config configures an Executor. Processes and services can also be put and removed later.
type Config struct {
	Processes []*process.Process
	// Services has the HTTP services that steps may call, by name. Default none.
	Services map[string]Service
	// SQLConcurrency limits the SQL steps that run at once. The pool needs more connections than that. Default 2.
	SQLConcurrency int
	// Rows reads the rows that calls use. Default none: such calls are blocked.
	Rows ReadRows
	// Marks stores which services have answered. Default none: that is kept in memory.
	Marks MarkStore
	// AllMetadata lets a process that lists no members inherit all metadata of its start event. Set it only if no
	// metadata can be personal, because an erasure does not reach the copies. Default: it inherits none.
	AllMetadata bool
}

// Executor runs the timers and calls of processes, and takes the requests of operators. It is safe for concurrent use.
type Executor struct {
	pool      *pgxpool.Pool
	log       *slog.Logger
	clock     *clock
	results   chan *submission
	metrics   *metrics
	readRows  ReadRows
	marks     marks
	slow      slowFunctions
	noBatches atomic.Bool // lanternist.advance_batch is not installed, or not granted
	prepares  func() bool // reports whether connections keep prepared statements; those of a pooler do not

	allMetadata bool // see Config

	deployed atomic.Pointer[deployed]
	changing sync.RWMutex // held to replace deployed; its readers record metrics
	changed  signal       // wakes runCallers
	recount  signal       // wakes count
}

// New returns an executor. It does no I/O.
func New(cfg Config, pool *pgxpool.Pool, log *slog.Logger) *Executor {
	x := &Executor{pool: pool, log: log, results: make(chan *submission), metrics: newMetrics(), marks: marks{store: cfg.Marks}}
	x.readRows, x.allMetadata, x.changed, x.recount = cfg.Rows, cfg.AllMetadata, newSignal(), newSignal()
	x.prepares = sync.OnceValue(func() bool { // Config makes a deep copy
		return pool.Config().ConnConfig.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement
	})
	x.clock = &clock{x: x, wake: newSignal(), read: x.databaseTime}
	sql := newCaller(x, sqlTarget)
	sql.settings.Store(&callerSettings{workers: cmp.Or(cfg.SQLConcurrency, 2), timeout: sqlTimeout})
	x.deployed.Store(&deployed{callers: map[string]*caller{sqlTarget: sql}})
	for name, s := range cfg.Services {
		x.PutService(name, s)
	}
	for _, p := range cfg.Processes {
		x.PutProcess(p)
	}
	return x
}

// Processes returns the present definitions. The slice must not be changed.
func (x *Executor) Processes() []*process.Process { return x.now().processes }

// Process returns the present definition with a name, or nil.
func (x *Executor) Process(name string) *process.Process { return x.now().process(name) }

// Pool returns the connections to the event store's database.
func (x *Executor) Pool() *pgxpool.Pool { return x.pool }

// Run runs the clock and the callers until the context ends, and returns its cause. It logs errors and retries.
// Without processes it only expires locks, so their tables need not exist.
func (x *Executor) Run(ctx context.Context) error {
	var running sync.WaitGroup
	running.Go(func() { x.repeat(ctx, "expire locks", nil, x.expireLocks) })
	running.Go(func() { x.repeat(ctx, "fire timers", x.clock.wake, x.clock.tick) })
	running.Go(func() { x.repeat(ctx, "count instances", x.recount, x.count) })
	running.Go(func() { x.repeat(ctx, "find answers", nil, x.findAnswers) })
	running.Go(func() { x.storeResults(ctx) })
	running.Go(func() { x.runCallers(ctx) })
	running.Wait()
	return context.Cause(ctx)
}

const (
	// pollInterval is how often the tables are checked for work that other programs have caused.
	pollInterval = time.Second
	// queryTimeout ends a query whose server has gone without closing the connection.
	queryTimeout = time.Minute
)

// repeat calls work until the context ends: after the pause that it returns, or earlier if wake is raised. It logs only
// the first of consecutive errors.
func (x *Executor) repeat(ctx context.Context, task string, wake signal, work func(context.Context) (time.Duration, error)) {
	for failing := false; ctx.Err() == nil; {
		limited, cancel := context.WithTimeout(ctx, queryTimeout)
		pause, err := work(limited)
		cancel()
		switch {
		case ctx.Err() != nil:
		case err != nil && !failing:
			x.log.Warn("retrying", "task", task, "error", err)
		case err == nil && failing:
			x.log.Info("retrying ended", "task", task)
		}
		if failing = err != nil; failing {
			pause = pollInterval
		}
		select {
		case <-ctx.Done():
		case <-wake:
		case <-time.After(pause):
		}
	}
}

// lingering is for how long work is collected after a batch that is smaller than large.
type lingering struct {
	pause time.Duration
	large int
}

var (
	underLoad = lingering{8 * time.Millisecond, 64}
	// behindCalls is for decisions whose calls would only wait for a worker.
	behindCalls = lingering{40 * time.Millisecond, 256}
)

// after waits after a small batch, so that the next one is larger: a transaction costs as much as several of its
// elements. It does not wait if work comes singly, or if batches are large already.
func (l lingering) after(ctx context.Context, batch int) {
	if batch >= 3 && batch < l.large {
		_ = backoff.Sleep(ctx, l.pause) // the caller notices the end of ctx
	}
}

// signal wakes one goroutine. Raising it never blocks.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}
