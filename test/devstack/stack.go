package devstack

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
)

// ErrUnavailable means that a service is not available on this machine: its binaries were neither found nor downloaded.
// If a service was found but does not start, the error is another one.
var ErrUnavailable = errors.New("service not available on this machine")

// errGiven is returned by attempts to stop a server that was given by URL.
var errGiven = errors.New("the server was given by URL: it is not ours to start or stop")

// errAbsent is returned by operations on a service that the stack does not have.
var errAbsent = errors.New("the stack has no such service")

// Options select the services of a stack. A nil pointer omits the service.
type Options struct {
	Postgres      *PostgresOptions
	Elasticsearch *ElasticsearchOptions
	Redis         *RedisOptions
	Kafka         bool
	RabbitMQ      bool
	Model         bool // a real embedding model; see [Model]
	Meilisearch   bool // for comparisons of rankings, and for its guide

	// Dir is the folder in which the stack creates its own folder. If this process is root, the user nobody must be
	// able to reach it. Default: a folder under the system's temporary folder.
	Dir string
	// Log receives service starts and stops. Default: discarded.
	Log *slog.Logger
	// Progress receives messages about downloads and fallbacks. Default: discarded.
	Progress io.Writer
}

// server is one running service of a stack, started by the stack or given.
type server interface {
	url() string
	start(ctx context.Context) error
	stop(ctx context.Context) error
	kill() error
}

// Stack is a set of services owned by the calling process. Its methods may be called concurrently, except that only one
// call at a time may start, stop or kill the same service.
type Stack struct {
	host          *host
	postgres      server
	elasticsearch server
	redis         server
	kafka         server
	rabbitMQ      server
	model         server
	meilisearch   server
}

// Start starts the services of opts at the same time, and returns when all answer. After an error nothing is left
// running. The end of ctx stops the start, but not a stack that has started.
func Start(ctx context.Context, opts Options) (*Stack, error) {
	dir, err := newDir(opts.Dir, "stack-*")
	if err != nil {
		return nil, err
	}
	h, err := newHost(dir, opts.Log, lineWriter(opts.Progress))
	if err != nil {
		return nil, errors.Join(err, dir.remove())
	}
	s := &Stack{host: h}
	var starts []func(context.Context) error
	add := func(into *server, make func(context.Context) (server, error)) {
		starts = append(starts, func(ctx context.Context) (err error) {
			*into, err = make(ctx)
			return err
		})
	}
	if o := opts.Postgres; o != nil {
		add(&s.postgres, func(ctx context.Context) (server, error) { return newPostgres(ctx, h, *o) })
	}
	if o := opts.Elasticsearch; o != nil {
		add(&s.elasticsearch, func(ctx context.Context) (server, error) { return newElasticsearch(ctx, h, *o) })
	}
	if o := opts.Redis; o != nil {
		add(&s.redis, func(ctx context.Context) (server, error) { return newRedis(ctx, h, *o) })
	}
	for _, own := range []struct {
		wanted bool
		into   *server
		start  func(context.Context, *host, *cache) (*daemon, error)
	}{
		{opts.Kafka, &s.kafka, newOwnKafka}, {opts.RabbitMQ, &s.rabbitMQ, newRabbitMQ},
		{opts.Model, &s.model, newModel}, {opts.Meilisearch, &s.meilisearch, newMeilisearch},
	} {
		if own.wanted {
			add(own.into, func(ctx context.Context) (server, error) { return startOwn(ctx, h, own.start) })
		}
	}
	if err := allAtOnce(ctx, starts); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// allAtOnce runs all functions concurrently; the first error ends the context of the others.
func allAtOnce(ctx context.Context, funcs []func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error)
	for _, f := range funcs {
		go func() { results <- f(ctx) }()
	}
	var first error
	for range funcs {
		if err := <-results; err != nil && first == nil {
			first = err
			cancel()
		}
	}
	return first
}

// Postgres returns the URL of the server's database postgres with its superuser. It returns "" if the stack has no
// Postgres.
func (s *Stack) Postgres() string { return urlOf(s.postgres) }

// Elasticsearch returns the base URL of the cluster. It returns "" if the stack has no Elasticsearch.
func (s *Stack) Elasticsearch() string { return urlOf(s.elasticsearch) }

// Redis returns the URL of the server. It returns "" if the stack has no Redis.
func (s *Stack) Redis() string { return urlOf(s.redis) }

// Kafka returns the address of the server, such as kafka://127.0.0.1:9092. It returns "" if the stack has no Kafka.
func (s *Stack) Kafka() string { return urlOf(s.kafka) }

// RabbitMQ returns the URL of the server with a user that may do everything. It returns "" if the stack has no RabbitMQ.
func (s *Stack) RabbitMQ() string { return urlOf(s.rabbitMQ) }

// Model returns the base URL of the embedding model's API. It returns "" if the stack has no model.
func (s *Stack) Model() string { return urlOf(s.model) }

// Meilisearch returns the base URL of the server. It returns "" if the stack has no Meilisearch.
func (s *Stack) Meilisearch() string { return urlOf(s.meilisearch) }

// Dir returns the stack's own folder. Close removes it.
func (s *Stack) Dir() string { return s.host.dir.path }

func urlOf(s server) string {
	if s == nil {
		return ""
	}
	return s.url()
}

// Close ends every service quickly, without time to save anything, and removes the stack's folder. It returns after the
// last process has ended. Close may be called again.
func (s *Stack) Close() error { return s.host.close() }

// given is a server that the stack did not start.
type given string

func (g given) url() string                   { return string(g) }
func (g given) start(_ context.Context) error { return errGiven }
func (g given) stop(_ context.Context) error  { return errGiven }
func (g given) kill() error                   { return errGiven }

// givenURL returns the URL of the option, or else of the environment variable.
func givenURL(option, variable string) string {
	if option != "" {
		return option
	}
	return os.Getenv(variable)
}
