package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/gobuild"
	"github.com/lanternist/lanternist/test/harness"
)

// postgresSettings keep the server's background work out of the measured time. Settings for durability are unchanged.
var postgresSettings = map[string]string{
	"autovacuum":         "off",
	"checkpoint_timeout": "1h",
	"max_wal_size":       "16GB",
}

// workloadTimeout is the longest time for one workload. A workload that hangs is an error.
const workloadTimeout = 15 * time.Minute

// session has everything that all runs share.
type session struct {
	options options
	stack   *servers.Stack
	binary  string // of the daemon

	known    map[string]string // the values that the daemon has accepted, by setting
	ofConfig []harness.Setting // what each configuration gets

	dir    string
	prefix string // of all names in Redis and Elasticsearch
	say    func(format string, args ...any)
	log    io.Writer // of daemons and workers

	profiled atomic.Int64 // number of CPU profiles so far
}

// measure starts the services, runs every chosen workload as often as requested, and returns the result.
func measure(ctx context.Context, o options, stderr io.Writer) (_ *result, err error) {
	s := &session{
		options: o, prefix: "lanternist-bench-" + strings.ToLower(rand.Text()[:8]) + "-", log: io.Discard,
		say: func(format string, args ...any) { fmt.Fprintf(stderr, format+"\n", args...) },
	}
	if o.verbose {
		s.log = stderr
	}
	for _, dir := range []string{o.profiles, o.plots} {
		if dir == "" {
			continue
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
	}
	if s.dir, err = os.MkdirTemp(o.dir, "lanternist-bench-"); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.dir)) }()
	if err := s.buildDaemon(ctx); err != nil {
		return nil, err
	}
	if err := s.findSettings(ctx); err != nil {
		return nil, err
	}
	s.say("Starting the services …")
	if err := s.start(ctx, stderr); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.stack.Close()) }()
	machine, err := describe(ctx, s.stack)
	if err != nil {
		return nil, err
	}
	var runs [][]sample
	for n := range o.runs {
		samples, err := s.run(ctx, n)
		if err != nil {
			return nil, fmt.Errorf("run %d: %w", n+1, err)
		}
		runs = append(runs, samples)
	}
	return newResult(machine, o, runs), nil
}

func (s *session) start(ctx context.Context, progress io.Writer) (err error) {
	options := servers.Options{Postgres: &servers.PostgresOptions{Settings: postgresSettings}, Dir: s.options.dir, Progress: progress}
	if s.options.needs(sinkElasticsearch) {
		options.Elasticsearch = &servers.ElasticsearchOptions{Heap: s.options.heap, Fast: true}
	}
	if s.options.needs(sinkRedis) {
		options.Redis = &servers.RedisOptions{}
	}
	options.Others = map[string]servers.Starter{
		serviceKafka: devstack.StartKafka, serviceRabbitMQ: devstack.StartRabbitMQ, serviceMeilisearch: devstack.StartMeilisearch,
	}
	maps.DeleteFunc(options.Others, func(service string, _ servers.Starter) bool { return !s.options.needs(service) })
	if s.stack, err = servers.Start(ctx, options); err != nil {
		return fmt.Errorf("start services: %w", err)
	}
	return nil
}

// profile returns the file for the CPU profile of the next process, or "" if none is wanted.
func (s *session) profile(name string) string {
	if s.options.profiles == "" {
		return ""
	}
	return filepath.Join(s.options.profiles, fmt.Sprintf("%02d-%s.pprof", s.profiled.Add(1), name))
}

func (s *session) buildDaemon(ctx context.Context) error {
	if s.binary = s.options.daemon; s.binary != "" {
		return nil
	}
	s.binary = filepath.Join(s.dir, "lanternist")
	build := gobuild.Release(ctx, "github.com/lanternist/lanternist/cmd/lanternist", s.binary)
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the daemon: %w\n%s", err, out)
	}
	return nil
}

// round is one run. It has a database with its backlog, and the state of the workloads.
type round struct {
	*session
	dir      string
	prefix   string
	database *database
	backlog  backlog

	loadTable    bool   // the table exists
	catalogTable bool   // the table exists
	viewsURL     string // of the database for views in Postgres; "" if it does not exist

	ordersFilled  bool
	ordersDaemons map[string]*ordersDaemon // by sink

	ordersRaw bool // their raw writes were measured

	users *endUsers // nil until their table is filled

	stretches int // phases of traffic so far; the number makes the values of each phase unique
}

// run runs every chosen workload once, with a new database.
func (s *session) run(ctx context.Context, n int) (_ []sample, err error) {
	r := &round{session: s, dir: filepath.Join(s.dir, fmt.Sprintf("run%d", n+1)), prefix: fmt.Sprintf("%s%d-", s.prefix, n+1), ordersDaemons: map[string]*ordersDaemon{}}
	s.say("Run %d of %d: loading %d rows …", n+1, s.options.runs, s.options.rows)
	if err := os.Mkdir(r.dir, 0o700); err != nil {
		return nil, err
	}
	if r.database, err = createDatabase(ctx, s.stack.Postgres(), fmt.Sprintf("bench%d", n+1), s.options); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.clean(context.WithoutCancel(ctx))) }()
	for _, w := range s.options.chosen() {
		if err := within(ctx, r, workloadTimeout, w.fill); err != nil {
			return nil, fmt.Errorf("fill tables of %s: %w", w.name, err)
		}
	}
	for _, w := range s.options.chosen() {
		if err := within(ctx, r, workloadTimeout, w.prepare); err != nil {
			return nil, fmt.Errorf("prepare %s: %w", w.name, err)
		}
	}
	s.say("Run %d of %d: making %d changes …", n+1, s.options.runs, s.options.changes)
	if r.backlog, err = r.database.makeBacklog(ctx, s.options); err != nil {
		return nil, err
	}
	if n == 0 && s.options.needs(sinkElasticsearch) {
		s.say("Run 1 of %d: warming Elasticsearch up …", s.options.runs)
		if err := within(ctx, r, workloadTimeout, func(ctx context.Context, r *round) error { return r.warm(ctx) }); err != nil {
			return nil, fmt.Errorf("warm Elasticsearch up: %w", err)
		}
	}
	var samples []sample
	for _, w := range s.options.chosen() {
		err := within(ctx, r, cmp.Or(w.timeout, workloadTimeout), func(ctx context.Context, r *round) error {
			some, err := w.measure(ctx, r)
			for _, sample := range some {
				s.say("  %s", sample)
			}
			samples = append(samples, some...)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("measure %s: %w", w.name, err)
		}
	}
	return samples, nil
}

// within runs a part of a workload, if it has that part, and limits its time.
func within(ctx context.Context, r *round, timeout time.Duration, f func(context.Context, *round) error) error {
	if f == nil {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("not done within %s", timeout))
	defer cancel()
	err := f(ctx, r)
	if err != nil && ctx.Err() != nil {
		err = errors.Join(context.Cause(ctx), err)
	}
	return err
}

// clean removes the data of the run from the services and the disk.
func (r *round) clean(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, workloadTimeout)
	defer cancel()
	errs := []error{r.stopOrders(), r.dropViews(ctx), r.database.drop(ctx), os.RemoveAll(r.dir)}
	if url := r.stack.Elasticsearch(); url != "" {
		errs = append(errs, deleteIndices(ctx, url, r.prefix))
	}
	if url := r.stack.Redis(); url != "" {
		errs = append(errs, redisstack.DeleteKeys(ctx, url, r.prefix))
	}
	return errors.Join(errs...)
}
