package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// Spec describes how to run one kind of server.
type Spec struct {
	Name  string
	Dir   string // the server's working folder and home; default: a new folder Name in the stack's folder
	Ports int    // how many; default 1
	// Command builds the command for the chosen ports, without folder, output and credentials. Its Env is added to
	// ServiceEnv.
	Command func(ports []int) *exec.Cmd
	// Ready returns nil when this process answers, and not another program on the same port.
	Ready       func(ctx context.Context, ports []int, pid int) error
	URL         func(ports []int) string // default: HTTP on the first port
	StopSignal  syscall.Signal           // shuts the server down in order; default SIGTERM
	EndSignal   syscall.Signal           // sent when its stack closes: a quick end that leaves nothing outside the folder; default SIGKILL
	DeathSignal syscall.Signal           // sent by the kernel when this process has ended; default SIGKILL
	ReadyWithin time.Duration            // default 1m
	StopWithin  time.Duration            // default 10s
}

func (s *Spec) setDefaults(h *Host) (err error) {
	s.Ports, s.StopSignal = cmp.Or(s.Ports, 1), cmp.Or(s.StopSignal, syscall.SIGTERM)
	s.EndSignal, s.DeathSignal = cmp.Or(s.EndSignal, syscall.SIGKILL), cmp.Or(s.DeathSignal, syscall.SIGKILL)
	s.ReadyWithin, s.StopWithin = cmp.Or(s.ReadyWithin, time.Minute), cmp.Or(s.StopWithin, 10*time.Second)
	if s.URL == nil {
		s.URL = func(ports []int) string { return "http://" + Loopback(ports[0]) }
	}
	if s.Dir == "" {
		s.Dir, err = h.Subdir(s.Name)
	}
	return err
}

// Daemon is a server that runs as a child process. Once it has answered, its ports never change.
type Daemon struct {
	Spec
	host    *Host
	LogPath string

	mu    sync.Mutex
	fixed []int
	run   *run
}

// run is one process of a daemon. A restart begins another one.
type run struct {
	pid    int
	exited chan struct{} // closed after the process was waited for
	err    error         // why it exited; read after exited
}

const (
	endWithin        = 8 * time.Second
	addressAttempts  = 10
	addressInUse     = "address already in use"
	previousLifeLeft = "pre-existing shared memory block"
)

// StartDaemon starts a server for the first time, and registers with the host how to end it.
func StartDaemon(ctx context.Context, h *Host, spec Spec) (*Daemon, error) {
	if err := spec.setDefaults(h); err != nil {
		return nil, err
	}
	d := &Daemon{Spec: spec, host: h, LogPath: filepath.Join(h.dir.path, spec.Name+".log")}
	startErr := d.Start(ctx)
	if err := h.AtClose(d.end); err != nil {
		return nil, errors.Join(startErr, err)
	}
	return d, startErr
}

// URL returns the address of the server. It stays the same.
func (d *Daemon) URL() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.Spec.URL(d.fixed)
}

// Start starts the process and waits until it answers. If an address is in use, it tries again: on other ports at the
// first start, and on the same ports later.
func (d *Daemon) Start(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.run != nil && !d.run.over() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, d.ReadyWithin)
	defer cancel()
	began := time.Now()
	for attempt := 1; ; attempt++ {
		ports := d.fixed
		if ports == nil {
			var err error
			if ports, err = FreePorts(d.Ports); err != nil {
				return fmt.Errorf("start %s: %w", d.Name, err)
			}
		}
		err := d.startOn(ctx, ports)
		if err == nil {
			d.fixed = ports
			d.host.Log.Info("service started", "service", d.Name, "pid", d.run.pid, "took", time.Since(began).Round(time.Millisecond))
			return nil
		}
		if attempt == addressAttempts || !isRetryable(err) {
			return fmt.Errorf("start %s: %w", d.Name, err)
		}
		if err := backoff.Sleep(ctx, 200*time.Millisecond); err != nil {
			return fmt.Errorf("start %s: %w", d.Name, err)
		}
	}
}

func isRetryable(err error) bool {
	text := strings.ToLower(err.Error())
	return strings.Contains(text, addressInUse) || strings.Contains(text, previousLifeLeft)
}

// startOn starts the process on ports. After an error no process is left.
func (d *Daemon) startOn(ctx context.Context, ports []int) error {
	output, err := os.OpenFile(d.LogPath, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("open log: %w", err)
	}
	defer output.Close()
	start, err := output.Seek(0, 2)
	if err != nil {
		return fmt.Errorf("find end of log: %w", err)
	}
	cmd := d.Command(ports)
	cmd.Dir, cmd.Env = d.Dir, append(ServiceEnv(d.Dir), cmd.Env...)
	cmd.Stdout, cmd.Stderr = output, output
	if err := d.host.spawn(cmd, d.DeathSignal); err != nil {
		return err
	}
	r := &run{pid: cmd.Process.Pid, exited: make(chan struct{})}
	go func() {
		defer close(r.exited)
		r.err = cmd.Wait()
	}()
	d.run = r
	if err := d.awaitReady(ctx, ports, r); err != nil {
		return errors.Join(fmt.Errorf("%w\n%s", err, tailFrom(d.LogPath, start)), r.end(d.EndSignal))
	}
	return nil
}

// awaitReady polls until the server answers, its process is gone or ctx ends.
func (d *Daemon) awaitReady(ctx context.Context, ports []int, r *run) error {
	for {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := d.Ready(attempt, ports, r.pid)
		cancel()
		if err == nil && !r.over() {
			return nil
		}
		select {
		case <-r.exited:
			return fmt.Errorf("process ended before it answered: %w", cmp.Or(r.err, errors.New("exit status 0")))
		case <-ctx.Done():
			return fmt.Errorf("no answer within %s: %w", d.ReadyWithin, errors.Join(ctx.Err(), err))
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// Stop shuts the server down in order. If that takes longer than stopWithin, it kills the server and returns an error.
func (d *Daemon) Stop(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.run == nil || d.run.over() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, d.StopWithin)
	defer cancel()
	if err := syscall.Kill(d.run.pid, d.StopSignal); err != nil {
		return fmt.Errorf("stop %s: %w", d.Name, err)
	}
	select {
	case <-d.run.exited:
		d.host.Log.Info("service stopped", "service", d.Name)
		return d.run.end(syscall.SIGKILL)
	case <-ctx.Done():
		return errors.Join(fmt.Errorf("stop %s: still running after %s", d.Name, d.StopWithin), d.run.end(syscall.SIGKILL))
	}
}

// Kill ends the server and all its processes with SIGKILL.
func (d *Daemon) Kill() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.run.end(syscall.SIGKILL)
}

// signal sends a signal to all processes of the server, if it runs.
func (d *Daemon) signal(signal syscall.Signal) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.run == nil || d.run.over() {
		return nil
	}
	return SignalGroup(d.run.pid, signal)
}

// end ends the server in the way of a stack that closes.
func (d *Daemon) end() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.run.end(d.EndSignal)
}

func (r *run) over() bool {
	select {
	case <-r.exited:
		return true
	default:
		return false
	}
}

// end sends signal to the process group and waits until no process of it is left. After endWithin, it sends SIGKILL.
func (r *run) end(signal syscall.Signal) error {
	if r == nil {
		return nil
	}
	if err := SignalGroup(r.pid, signal); err != nil {
		return err
	}
	if r.gone(endWithin) {
		return nil
	}
	if err := SignalGroup(r.pid, syscall.SIGKILL); err != nil {
		return err
	}
	if !r.gone(endWithin) {
		return fmt.Errorf("process group %d is still there after SIGKILL", r.pid)
	}
	return nil
}

// gone waits until the process and its group are gone.
func (r *run) gone(within time.Duration) bool {
	deadline := time.After(within)
	select {
	case <-r.exited:
	case <-deadline:
		return false
	}
	for !groupGone(r.pid) {
		select {
		case <-deadline:
			return false
		case <-time.After(5 * time.Millisecond):
		}
	}
	return true
}

// ChosenPorts returns the ports of the server. They stay the same.
func (d *Daemon) ChosenPorts() []int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fixed
}
