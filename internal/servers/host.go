package servers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
)

// Host has everything that the servers of one stack share: the folder, the unprivileged user, the thread that starts
// processes, and the functions that end the servers.
type Host struct {
	dir      *Dir
	Account  *Account
	Log      *slog.Logger
	Progress func(line string)
	spawner  *spawner

	postgresServers atomic.Int32 // numbers their folders

	mu     sync.Mutex
	closed bool
	ends   []func() error // one per started server; it ends the server and waits
}

// NewHost returns a host in a folder, which Close removes. log may be nil.
func NewHost(dir *Dir, log *slog.Logger, progress func(string)) (*Host, error) {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	acc, err := serviceAccount()
	if err != nil {
		return nil, err
	}
	if !acc.CanReach(dir.path) {
		return nil, fmt.Errorf("stack folder %s: user %s cannot reach it; choose a folder whose parents are open to others", dir.path, acc.Name)
	}
	return &Host{dir: dir, Account: acc, Log: log, Progress: progress, spawner: newSpawner()}, nil
}

// Subdir creates a folder in the stack's folder. It belongs to the account that the servers run as.
func (h *Host) Subdir(name string) (string, error) {
	path := filepath.Join(h.dir.path, name)
	if err := os.Mkdir(path, 0o700); err != nil {
		return "", fmt.Errorf("make service folder: %w", err)
	}
	return path, h.Account.Own(path)
}

// WriteFile writes a file that belongs to the account that the servers run as, and returns its path.
func (h *Host) WriteFile(dir, name, text string) (string, error) {
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return "", err
	}
	return path, h.Account.Own(path)
}

// AtClose registers the function that ends a server. If the host is closed already, it calls the function at once.
func (h *Host) AtClose(end func() error) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return errors.Join(errors.New("stack is closed"), end())
	}
	h.ends = append(h.ends, end)
	return nil
}

// Close ends all servers at the same time, then removes the folder.
func (h *Host) Close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil
	}
	h.closed = true
	errs := make([]error, len(h.ends))
	var wg sync.WaitGroup
	for i, end := range h.ends {
		wg.Go(func() { errs[i] = end() })
	}
	wg.Wait()
	h.spawner.close()
	return errors.Join(append(errs, h.dir.Remove())...)
}

// spawn starts cmd as the service account and in its own process group. The process ends when this process ends.
func (h *Host) spawn(cmd *exec.Cmd, deathSignal os.Signal) error {
	h.Account.prepare(cmd)
	return h.spawner.start(cmd, deathSignal)
}

// RunAsService runs a short command as the service account.
func (h *Host) RunAsService(ctx context.Context, cmd *exec.Cmd) error {
	h.Account.prepare(cmd)
	return h.Run(ctx, cmd)
}

// Run runs a short command, which ends with ctx and with this process. An error contains the command's output.
func (h *Host) Run(ctx context.Context, cmd *exec.Cmd) error {
	out, err := os.CreateTemp(h.dir.path, "run-*.log")
	if err != nil {
		return fmt.Errorf("make command log: %w", err)
	}
	defer os.Remove(out.Name())
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if err := h.spawner.start(cmd, os.Kill); err != nil {
		return fmt.Errorf("start %s: %w", filepath.Base(cmd.Path), err)
	}
	stop := context.AfterFunc(ctx, func() { _ = KillGroup(cmd.Process.Pid) })
	defer stop()
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("run %s: %w\n%s", filepath.Base(cmd.Path), errors.Join(err, ctx.Err()), LogTail(out.Name()))
	}
	return nil
}

// lineWriter returns a function that writes lines to w. If w is nil, they are discarded.
func lineWriter(w io.Writer) func(string) {
	if w == nil {
		return func(string) {}
	}
	var mu sync.Mutex
	return func(line string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(w, line)
	}
}
