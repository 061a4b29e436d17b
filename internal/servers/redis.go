package servers

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// RedisOptions select the Redis of a stack. If none but Persist is set, LANTERNIST_REDIS_URL can name a server to use
// instead.
type RedisOptions struct {
	// Data is a folder with the dump.rdb of a server. The server starts with a copy of it. It must not be older
	// than the one that wrote the file, and Persist must not be set. Default: it starts empty.
	Data string
	// Program is the server's program, such as "valkey-server". Default: redis-server.
	Program string
	// Version is a release of the program to install from conda-forge, such as "8.8.0". Default: the installed one.
	Version string
	// Cluster starts the only node of a cluster, which has no slots yet. It needs Redis 7 or newer.
	Cluster bool
	// Persist makes the server store every acknowledged write in an append-only file. So it has its data again
	// after a stop or a kill. Default: it starts empty.
	Persist bool
}

// Redis is a redis-server and its folder.
type Redis struct {
	*Daemon
	dir string
}

// Imitation is a Redis server inside this process. It keeps its data when it is closed and restarted.
type Imitation interface {
	Addr() string
	Restart() error
	FlushAll()
	Close()
}

// Imitate starts an imitation that listens on an address. Only tests import package imitation, which sets it. If it is
// nil, a machine without redis-server has no Redis.
var Imitate func(address string) (Imitation, error)

// StartRedis starts redis-server from the PATH, or an imitation if it is not installed.
func StartRedis(ctx context.Context, h *Host, opts RedisOptions) (Server, error) {
	isDefault := opts.Data == "" && opts.Program == "" && opts.Version == "" && !opts.Cluster
	if url := os.Getenv("LANTERNIST_REDIS_URL"); url != "" && isDefault {
		return given(url), nil
	}
	if opts.Version != "" {
		program := cmp.Or(opts.Program, "redis-server")
		installed, err := CondaPackage(ctx, h, program, opts.Version)
		if err != nil {
			return nil, err
		}
		opts.Program = filepath.Join(installed, "bin", program)
	}
	binary, err := exec.LookPath(cmp.Or(opts.Program, "redis-server"))
	if err != nil && opts.Program != "" {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	if err != nil {
		if opts.Data != "" || opts.Cluster {
			return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
		if Imitate == nil {
			return nil, fmt.Errorf("%w: redis-server is not on the PATH", ErrUnavailable)
		}
		h.Progress("redis-server is not on the PATH: using miniredis, an imitation inside this process")
		return newImitation(h, opts.Persist)
	}
	dir, err := h.Subdir("redis")
	if err != nil {
		return nil, err
	}
	if opts.Data != "" {
		if err := h.copyIn(opts.Data, dir); err != nil {
			return nil, fmt.Errorf("redis: %w", err)
		}
	}
	persist := "no"
	if opts.Persist {
		persist = "yes"
	}
	return StartRedisIn(ctx, h, binary, dir, opts.Cluster, func() []string { return []string{"--save", "", "--appendonly", persist} })
}

// StartRedisIn starts a server in dir. At each start, args returns its first arguments.
func StartRedisIn(ctx context.Context, h *Host, binary, dir string, clustered bool, args func() []string) (Redis, error) {
	portCount := 1
	if clustered {
		portCount = 2
	}
	d, err := StartDaemon(ctx, h, Spec{
		Name:  filepath.Base(dir),
		Dir:   dir,
		Ports: portCount,
		Command: func(ports []int) *exec.Cmd {
			cmd := exec.Command(binary, append(args(), "--port", strconv.Itoa(ports[0]), "--bind", "127.0.0.1",
				"--daemonize", "no", "--dir", dir)...)
			if clustered {
				cmd.Args = append(cmd.Args, "--cluster-enabled", "yes", "--cluster-port", strconv.Itoa(ports[1]),
					"--cluster-announce-ip", "127.0.0.1")
			}
			return cmd
		},
		Ready: redisReady,
		URL:   redisURL,
	})
	return Redis{d, dir}, err
}

func redisURL(ports []int) string { return "redis://" + Loopback(ports[0]) }

// redisReady compares the server's process id, because another Redis may use the port. It uses the inline form of the
// protocol itself, because a client would log each failed attempt.
func redisReady(ctx context.Context, ports []int, pid int) error {
	return Probe(ctx, ports[0], "INFO server\r\n", func(answer io.Reader) error {
		lines := bufio.NewScanner(answer)
		for lines.Scan() && !strings.HasPrefix(lines.Text(), "-") {
			if id, found := strings.CutPrefix(lines.Text(), "process_id:"); found {
				if id == strconv.Itoa(pid) {
					return nil
				}
				break
			}
		}
		return cmp.Or(lines.Err(), errors.New("another server answers on the port"))
	})
}

// imitated is an imitation that has the methods of a stack's server.
type imitated struct {
	Imitation
	persist bool
}

func newImitation(h *Host, persist bool) (Server, error) {
	var err error
	for range addressAttempts {
		var ports []int
		if ports, err = FreePorts(1); err != nil {
			break
		}
		var i Imitation
		if i, err = Imitate(Loopback(ports[0])); err == nil {
			s := imitated{i, persist}
			return s, h.AtClose(s.Kill)
		}
	}
	return nil, fmt.Errorf("start an imitation of redis: %w", err)
}

func (s imitated) URL() string                  { return "redis://" + s.Addr() }
func (s imitated) Stop(_ context.Context) error { return s.Kill() }
func (s imitated) Kill() error                  { s.Close(); return nil }

func (s imitated) Start(_ context.Context) error {
	if !s.persist {
		s.FlushAll()
	}
	return s.Restart()
}
