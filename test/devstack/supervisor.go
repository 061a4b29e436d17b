package devstack

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/servers"
)

// The supervisor is this same binary, started again with supervisorEnv set. It holds the shared stack of one
// owner, serves requests on a socket in the stack's folder, and ends when the owner is gone.
const (
	supervisorEnv  = "LANTERNIST_DEVSTACK_SUPERVISOR"
	socketFile     = "socket"
	supervisorLog  = "supervisor.log"
	readyLine      = "ready\n"
	ownerPollEvery = 100 * time.Millisecond
)

// supervision is the value of supervisorEnv.
type supervision struct {
	Dir   string
	Owner process
}

// request asks the supervisor for a service. It is one line of JSON, and the answers are lines of JSON.
type request struct {
	Service string // postgres, elasticsearch, redis
	Version string // of postgres
	Vectors bool   // of postgres
	// Client is the process that needs the server for itself, until it ends. Default: all processes share one server.
	Client process
}

// answer is a line of progress, or the last line, which has the result.
type answer struct {
	Progress    string `json:",omitempty"`
	URL         string `json:",omitempty"`
	Error       string `json:",omitempty"`
	Unavailable bool   `json:",omitempty"`
}

// This must run before main, and so before a test binary parses its flags.
func init() { //nolint:gochecknoinits // see above
	if spec := os.Getenv(supervisorEnv); spec != "" {
		if err := supervise(spec); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1) //nolint:forbidigo // this process is only the supervisor
		}
		os.Exit(0) //nolint:forbidigo // as above
	}
}

// supervise is the supervisor's main function. It returns when everything is stopped and removed.
func supervise(spec string) error {
	var s supervision
	if err := json.Unmarshal([]byte(spec), &s); err != nil {
		return fmt.Errorf("read %s: %w", supervisorEnv, err)
	}
	dir, err := servers.HoldDir(s.Dir)
	if err != nil {
		return err
	}
	v := &supervisor{waiting: map[chan string]bool{}, services: map[request][]*shared{}}
	v.host, err = servers.NewHost(dir, slog.New(slog.NewTextHandler(os.Stderr, nil)), v.broadcast)
	if err != nil {
		return errors.Join(err, dir.Remove())
	}
	listener, err := net.Listen("unix", filepath.Join(s.Dir, socketFile))
	if err != nil {
		return errors.Join(fmt.Errorf("listen: %w", err), v.host.Close())
	}
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer cancel()
	var group sync.WaitGroup
	group.Go(func() { v.serve(ctx, listener, &group) })
	announced := announce()
	if announced == nil {
		_ = backoff.Until(ctx, ownerPollEvery, func() bool { return !s.Owner.runs() }) // a signal is a normal end too
	}
	cancel()
	closed := errors.Join(listener.Close(), v.host.Close())
	group.Wait()
	return errors.Join(announced, closed)
}

// announce reports through the inherited pipe that the socket is ready.
func announce() error {
	pipe := os.NewFile(3, "ready")
	_, err := pipe.WriteString(readyLine)
	return errors.Join(err, pipe.Close())
}

// supervisor starts each server once, at the first request for it.
type supervisor struct {
	host *servers.Host

	mu       sync.Mutex
	services map[request][]*shared // by requests without their Client
	waiting  map[chan string]bool
}

// shared is a service that was requested.
type shared struct {
	client process
	once   sync.Once
	server servers.Server
	err    error
}

func (v *supervisor) serve(ctx context.Context, listener net.Listener, group *sync.WaitGroup) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return // closed: the supervisor ends
		}
		group.Go(func() {
			defer conn.Close()
			stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
			defer stop()
			if err := v.handle(ctx, conn); err != nil {
				v.host.Log.Warn("request ended", "error", err)
			}
		})
	}
}

// handle answers one request on a connection.
func (v *supervisor) handle(ctx context.Context, conn net.Conn) error {
	var req request
	if err := json.NewDecoder(conn).Decode(&req); err != nil {
		return fmt.Errorf("read request: %w", err)
	}
	lines, unsubscribe := v.subscribe()
	defer unsubscribe()
	result := make(chan answer, 1)
	go func() { result <- v.answer(ctx, req) }()
	out := json.NewEncoder(conn)
	for {
		select {
		case line := <-lines:
			if err := out.Encode(answer{Progress: line}); err != nil {
				return fmt.Errorf("write progress: %w", err)
			}
		case a := <-result:
			if err := out.Encode(a); err != nil {
				return fmt.Errorf("write answer: %w", err)
			}
			return nil
		}
	}
}

// answer starts the service if it has not been started, and waits for it.
func (v *supervisor) answer(ctx context.Context, req request) answer {
	s := v.assign(req)
	s.once.Do(func() { s.server, s.err = v.start(ctx, req) })
	if s.err != nil {
		return answer{Error: s.err.Error(), Unavailable: errors.Is(s.err, servers.ErrUnavailable)}
	}
	return answer{URL: s.server.URL()}
}

// assign returns the server that the client already has, or else one whose client has ended, or else a new one.
func (v *supervisor) assign(req request) *shared {
	v.mu.Lock()
	defer v.mu.Unlock()
	client := req.Client
	req.Client = process{}
	servers := v.services[req]
	i := slices.IndexFunc(servers, func(s *shared) bool { return s.client == client })
	if i < 0 {
		i = slices.IndexFunc(servers, func(s *shared) bool { return !s.client.runs() })
	}
	if i < 0 {
		i, servers = len(servers), append(servers, &shared{})
		v.services[req] = servers
	}
	servers[i].client = client
	return servers[i]
}

func (v *supervisor) start(ctx context.Context, req request) (servers.Server, error) {
	switch req.Service {
	case "postgres":
		// Data of tests need not survive a crash of the machine.
		return servers.StartPostgres(ctx, v.host, servers.PostgresOptions{
			Version: req.Version, Vectors: req.Vectors, Init: copyPrepared, Settings: map[string]string{"fsync": "off"},
		})
	case "elasticsearch":
		return servers.StartElasticsearch(ctx, v.host, servers.ElasticsearchOptions{})
	case "redis":
		return servers.StartRedis(ctx, v.host, servers.RedisOptions{})
	default:
		return nil, fmt.Errorf("unknown service %q", req.Service)
	}
}

// subscribe returns a channel of progress lines. A slow reader misses lines, but does not delay others.
func (v *supervisor) subscribe() (lines chan string, unsubscribe func()) {
	lines = make(chan string, 64)
	v.mu.Lock()
	defer v.mu.Unlock()
	v.waiting[lines] = true
	return lines, func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		delete(v.waiting, lines)
	}
}

func (v *supervisor) broadcast(line string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for lines := range v.waiting {
		select {
		case lines <- line:
		default:
		}
	}
}
