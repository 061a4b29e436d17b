// Package natsproc runs NATS servers with JetStream in child processes. Unlike a server inside the test's process, such
// a server can be killed or paused without handing over its streams.
//
// A child is the running program itself: importing the package makes the program serve when its environment asks for
// that. A child ends when its parent does.
package natsproc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/servers"
)

const (
	requestTimeout = 3 * time.Second
	retryPause     = 200 * time.Millisecond
)

// Cluster is one server, or several that replicate streams among themselves. They sync every write, and do not give
// each other's addresses to clients. Its methods and those of its servers must not be called concurrently.
type Cluster struct{ Servers []*Server }

// Server is one server. It keeps its ports and data when it is started again.
type Server struct {
	settings settings
	cmd      *exec.Cmd // nil while it does not run
}

// Start starts servers with their data in a folder. It returns when streams can be created.
func Start(ctx context.Context, dir string, count int) (*Cluster, error) {
	ports, err := servers.FreePorts(2 * count)
	if err != nil {
		return nil, err
	}
	c := &Cluster{}
	for i := range count {
		name := "n" + strconv.Itoa(i)
		s := &Server{settings: settings{Name: name, Dir: filepath.Join(dir, name), Port: ports[i]}}
		if count > 1 {
			s.settings.RoutePort, s.settings.Routes = ports[count+i], ports[count:]
		}
		c.Servers = append(c.Servers, s)
		if err := s.Start(); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	err = c.retry(ctx, func(ctx context.Context, js jetstream.JetStream) error {
		if _, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: "probe", Replicas: count}); err != nil {
			return err
		}
		return js.DeleteStream(ctx, "probe")
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start NATS servers: %w", err), c.Close())
	}
	return c, nil
}

// URL returns the addresses of all servers, separated by commas.
func (c *Cluster) URL() string {
	var urls []string
	for _, s := range c.Servers {
		urls = append(urls, s.URL())
	}
	return strings.Join(urls, ",")
}

// StreamLeader waits until a stream has a leader and all its replicas are current. It returns the leader.
func (c *Cluster) StreamLeader(ctx context.Context, name string) (leader *Server, err error) {
	err = c.retry(ctx, func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := js.Stream(ctx, name)
		if err != nil {
			return err
		}
		info := stream.CachedInfo().Cluster
		if info == nil || slices.ContainsFunc(info.Replicas, func(p *jetstream.PeerInfo) bool { return !p.Current }) {
			return errors.New("its replicas are not current")
		}
		i := slices.IndexFunc(c.Servers, func(s *Server) bool { return s.settings.Name == info.Leader })
		if i < 0 {
			return errors.New("it has no leader")
		}
		leader = c.Servers[i]
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("find the leader of stream %s: %w", name, err)
	}
	return leader, nil
}

// retry calls a function with a new connection until it succeeds or ctx ends.
func (c *Cluster) retry(ctx context.Context, do func(context.Context, jetstream.JetStream) error) error {
	for pauses := backoff.New(backoff.Config{Max: retryPause}); ; {
		err := c.try(ctx, do)
		if err == nil {
			return nil
		}
		if ended := pauses.Wait(ctx); ended != nil {
			return errors.Join(ended, err)
		}
	}
}

func (c *Cluster) try(ctx context.Context, do func(context.Context, jetstream.JetStream) error) error {
	conn, err := nats.Connect(c.URL())
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return do(ctx, js)
}

// Close kills all servers.
func (c *Cluster) Close() error {
	var errs []error
	for _, s := range c.Servers {
		errs = append(errs, s.Kill())
	}
	return errors.Join(errs...)
}

// URL returns the address of the server.
func (s *Server) URL() string { return "nats://" + loopback(s.settings.Port) }

// Start starts the process unless it runs. It does not wait for the server.
func (s *Server) Start() error {
	if s.cmd != nil {
		return nil
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	text, err := json.Marshal(s.settings)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(context.Background(), self)
	cmd.Env, cmd.Stderr = append(os.Environ(), variable+"="+string(text)), os.Stderr
	if _, err := cmd.StdinPipe(); err != nil { // the child ends when the pipe is closed
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start NATS server %s: %w", s.settings.Name, err)
	}
	s.cmd = cmd
	return nil
}

// Kill ends the process with SIGKILL, if it runs. It returns when the process has ended.
func (s *Server) Kill() error {
	cmd := s.cmd
	if s.cmd = nil; cmd == nil {
		return nil
	}
	if err := cmd.Process.Kill(); err != nil {
		return err
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != -1 {
		return errors.Join(fmt.Errorf("NATS server %s had ended by itself", s.settings.Name), err)
	}
	return nil
}

// Pause stops the running process with SIGSTOP.
func (s *Server) Pause() error { return s.cmd.Process.Signal(syscall.SIGSTOP) }

// Resume ends a pause.
func (s *Server) Resume() error { return s.cmd.Process.Signal(syscall.SIGCONT) }

func loopback(port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
