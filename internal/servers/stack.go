package servers

import (
	"cmp"
	"context"
	"errors"
	"io"

	"golang.org/x/sync/errgroup"
)

// ErrUnavailable means that a service is not available on this machine: its binaries were neither found nor downloaded.
// If a service was found but does not start, the error is another one.
var ErrUnavailable = errors.New("service not available on this machine")

// ErrGiven is returned by attempts to stop a server that was given by URL.
var ErrGiven = errors.New("the server was given by URL: it is not ours to start or stop")

// absent stands for a service that the stack does not have.
var absent Server = unmanaged{err: errors.New("the stack has no such service")}

// Options select the services of a stack. A nil pointer omits the service.
type Options struct {
	Postgres      *PostgresOptions
	Elasticsearch *ElasticsearchOptions
	Redis         *RedisOptions
	// Others are further servers, by the names that Stack.URL takes.
	Others map[string]Starter

	// Dir is the folder in which the stack creates its own folder. If this process is root, the user nobody must be
	// able to reach it. Default: a folder under the system's temporary folder.
	Dir string
	// Progress receives messages about downloads and fallbacks. Default: discarded.
	Progress io.Writer
}

// Starter starts a server on a host, with programs from the cache.
type Starter func(context.Context, *Host) (*Daemon, error)

// Server is one running service of a stack, started by the stack or given.
type Server interface {
	URL() string
	Start(ctx context.Context) error
	Stop(ctx context.Context) error
	Kill() error
}

// Stack is a set of services owned by the calling process. Its methods may be called concurrently, except that only one
// call at a time may start, stop or kill the same service.
type Stack struct {
	host          *Host
	postgres      Server
	elasticsearch Server
	redis         Server
	others        map[string]*Server
}

// Start starts the services of opts at the same time, and returns when all answer. After an error nothing is left
// running. The end of ctx stops the start, but not a stack that has started.
func Start(ctx context.Context, opts Options) (*Stack, error) {
	dir, err := NewDir(opts.Dir, "stack-*")
	if err != nil {
		return nil, err
	}
	h, err := NewHost(dir, nil, lineWriter(opts.Progress))
	if err != nil {
		return nil, errors.Join(err, dir.Remove())
	}
	s := &Stack{host: h, postgres: absent, elasticsearch: absent, redis: absent, others: map[string]*Server{}}
	starts, ctx := errgroup.WithContext(ctx) // the first error ends the other starts
	add := func(into *Server, start func() (Server, error)) {
		starts.Go(func() (err error) {
			*into, err = start()
			return err
		})
	}
	if o := opts.Postgres; o != nil {
		add(&s.postgres, func() (Server, error) { return StartPostgres(ctx, h, *o) })
	}
	if o := opts.Elasticsearch; o != nil {
		add(&s.elasticsearch, func() (Server, error) { return StartElasticsearch(ctx, h, *o) })
	}
	if o := opts.Redis; o != nil {
		add(&s.redis, func() (Server, error) { return StartRedis(ctx, h, *o) })
	}
	for name, start := range opts.Others {
		s.others[name] = new(Server)
		add(s.others[name], func() (Server, error) { return start(ctx, h) })
	}
	if err := starts.Wait(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Postgres returns the URL of the server's database postgres with its superuser. It returns "" if the stack has no
// Postgres.
func (s *Stack) Postgres() string { return s.postgres.URL() }

// Elasticsearch returns the base URL of the cluster. It returns "" if the stack has no Elasticsearch.
func (s *Stack) Elasticsearch() string { return s.elasticsearch.URL() }

// Redis returns the URL of the server. It returns "" if the stack has no Redis.
func (s *Stack) Redis() string { return s.redis.URL() }

// URL returns the address of a server of Options.Others. It returns "" if the stack has none of that name.
func (s *Stack) URL(name string) string { return (*cmp.Or(s.others[name], &absent)).URL() }

// OwnPostgres returns the server that the stack has started. It reports false if the stack has none, or a given one.
func (s *Stack) OwnPostgres() (*Postgres, bool) {
	p, ok := s.postgres.(*Postgres)
	return p, ok
}

// With returns a stack that has only a further Postgres on the same host. Closing either stack closes both.
func (s *Stack) With(postgres Server) *Stack {
	return &Stack{host: s.host, postgres: postgres, elasticsearch: absent, redis: absent}
}

// Host returns what the servers of the stack share.
func (s *Stack) Host() *Host { return s.host }

// Dir returns the stack's own folder. Close removes it.
func (s *Stack) Dir() string { return s.host.dir.path }

// Close ends every service quickly, without time to save anything, and removes the stack's folder. It returns after the
// last process has ended. Close may be called again.
func (s *Stack) Close() error { return s.host.Close() }

// unmanaged is a server that the stack did not start. Every attempt to start or stop it returns err.
type unmanaged struct {
	url string
	err error
}

func given(url string) Server { return unmanaged{url, ErrGiven} }

func (u unmanaged) URL() string                 { return u.url }
func (u unmanaged) Start(context.Context) error { return u.err }
func (u unmanaged) Stop(context.Context) error  { return u.err }
func (u unmanaged) Kill() error                 { return u.err }
