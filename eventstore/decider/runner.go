package decider

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
)

// Service is an HTTP service that a process calls. Its fields are those of processes.services in the configuration:
// URL, Headers, Timeout, Concurrency and IdempotencyHeader.
type Service = executor.Service

// Request is an operator's request. Action is resume, skip, undo or cancel. Why is required, Step is for skip, and By
// is optional.
type Request = process.Asked

// ErrNoInstance means that an instance has not started, or was purged.
var ErrNoInstance = executor.ErrNotFound

// RunnerConfig configures a Runner.
type RunnerConfig struct {
	// Pool connects to the source, which has the migrations. SQL steps use up to half of it. Required.
	Pool *pgxpool.Pool
	// Daemon supplies the events in commit order. It must capture lanternist.events. Required.
	Daemon *client.Client
	// Services are the HTTP services, by name. Default none.
	Services map[string]Service
	// Metrics gets the lanternist_process_… metrics. Default: they are not exported.
	Metrics prometheus.Registerer
	// Log gets retries and stuck instances. Default slog.Default().
	Log *slog.Logger
}

// Runner runs a Process in the application's own program. Several programs may run the same process at once.
type Runner[S any] struct {
	executor *executor.Executor
	feed     *feed
}

// Open checks the database and returns a runner. A process reads the events that are committed after its first Open.
func (p *Process[S]) Open(ctx context.Context, cfg RunnerConfig) (*Runner[S], error) {
	compiled, err := p.compile()
	if _, reserved := cfg.Services["sql"]; reserved || cfg.Pool == nil || cfg.Daemon == nil {
		err = errors.Join(err, errors.New("a runner needs Pool and Daemon, and no service may be named sql"))
	}
	if err != nil {
		return nil, err
	}
	log := cmp.Or(cfg.Log, slog.Default())
	x := executor.New(executor.Config{
		Processes: []*process.Process{compiled}, Services: cfg.Services, SQLConcurrency: max(1, int(cfg.Pool.Config().MaxConns)/2),
		Marks: marks{store: eventstore.New(cfg.Pool), process: compiled.Name},
	}, cfg.Pool, log)
	problems, err := x.Check(ctx)
	if err := errors.Join(append(problems, err)...); err != nil {
		return nil, err
	}
	f := &feed{process: compiled, decider: x.Decider(compiled), daemon: cfg.Daemon, store: eventstore.New(cfg.Pool), log: log}
	if err = f.open(ctx); err == nil && cfg.Metrics != nil {
		err = x.Register(cfg.Metrics)
	}
	if err != nil {
		return nil, err
	}
	return &Runner[S]{executor: x, feed: f}, nil
}

// Run handles events, timers and calls until the context ends or the daemon refuses the runner, and returns the cause.
// It retries while the database or the daemon is unavailable.
func (r *Runner[S]) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return r.executor.Run(ctx) })
	g.Go(func() error { return r.feed.run(ctx) })
	return g.Wait()
}

// Instance is the present state of one execution of a process.
type Instance[S any] struct {
	State  string
	Status string // running, undoing, stuck, completed, undone or cancelled
	Reason string
	Since  time.Time
	Data   S
}

// Load returns an instance, or ErrNoInstance.
func (r *Runner[S]) Load(ctx context.Context, key string) (Instance[S], error) {
	at, err := r.executor.Load(ctx, r.feed.process.Name, key)
	if err != nil {
		return Instance[S]{}, err
	}
	data, err := dataOf[S](at)
	return Instance[S]{State: at.State, Status: string(at.Status), Reason: at.Reason, Since: at.Since, Data: data}, err
}

// Ask records an operator's request, which Run carries out.
func (r *Runner[S]) Ask(ctx context.Context, key string, request Request) error {
	_, err := r.executor.Ask(ctx, r.feed.process.Name, key, uuid.Nil, request)
	return err
}
