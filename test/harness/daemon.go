package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// grace is how long a process gets to write its coverage counters, its goroutines or the rest of its output.
const grace = 5 * time.Second

// Command describes a process of the program lanternist.
type Command struct {
	Binary string    // default: BinaryPath
	Dir    string    // default: the current folder
	Env    []string  // added to the caller's environment
	Args   []string  // default: run
	Output io.Writer // gets a copy of the log; may be nil
}

// Daemon is a process that was started. Its methods may be called from any goroutine.
type Daemon struct {
	cmd   *exec.Cmd
	log   *daemonLog
	ended chan struct{}
	err   error // of exec.Cmd.Wait, valid after the end
}

// Start is Launch for a test. The end of the test closes the daemon, and fails if its log has a panic or a data race.
func Start(t testing.TB, c Command) *Daemon {
	t.Helper()
	d, err := Launch(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		d.Close()
		if text := d.Log(); strings.Contains(text, "DATA RACE") || strings.Contains(text, "panic:") {
			t.Errorf("the daemon has a panic or a data race:\n%s", d.Tail(120))
		} else if t.Failed() {
			t.Logf("the daemon's log ends:\n%s", d.Tail(60))
		}
	})
	return d
}

// Launch starts a daemon that does not outlive this process. The caller must end it.
func Launch(c Command) (_ *Daemon, err error) {
	if c.Binary == "" {
		if c.Binary, err = BinaryPath(); err != nil {
			return nil, err
		}
	}
	if len(c.Args) == 0 {
		c.Args = []string{"run"}
	}
	cmd := exec.CommandContext(context.Background(), c.Binary, c.Args...)
	cmd.Dir = c.Dir
	cmd.Env = append(cmd.Environ(), c.Env...)
	return LaunchCmd(cmd, c.Output)
}

// LaunchCmd is Launch for a prepared command, such as one with a clean environment. output may be nil.
func LaunchCmd(cmd *exec.Cmd, output io.Writer) (*Daemon, error) {
	d := &Daemon{cmd: cmd, log: newDaemonLog(), ended: make(chan struct{})}
	if cmd.Stdout = d.log; output != nil {
		cmd.Stdout = io.MultiWriter(d.log, output)
	}
	cmd.Stderr, cmd.WaitDelay = cmd.Stdout, cmp.Or(cmd.WaitDelay, grace) // a child of the process may hold its output
	results := make(chan error, 2)                                       // of the start and of the end
	go func() {
		defer close(d.ended)
		d.err = servers.RunChild(cmd, func() { results <- nil })
		d.log.end()
		results <- d.err
	}()
	if err := <-results; err != nil {
		return nil, fmt.Errorf("start the daemon: %w", err)
	}
	return d, nil
}

// CoverageEnv returns the variables that a clean environment needs, so that the program writes its coverage counters.
func CoverageEnv() []string {
	if dir := os.Getenv("GOCOVERDIR"); dir != "" {
		return []string{"GOCOVERDIR=" + dir}
	}
	return nil
}

// PID returns the id of the process.
func (d *Daemon) PID() int { return d.cmd.Process.Pid }

// Signal sends a signal. It returns os.ErrProcessDone after the end.
func (d *Daemon) Signal(s os.Signal) error { return d.cmd.Process.Signal(s) }

// Ended returns a channel that is closed when the process has ended and its log is complete.
func (d *Daemon) Ended() <-chan struct{} { return d.ended }

// State returns how the process has ended, or nil while it runs.
func (d *Daemon) State() *os.ProcessState {
	select {
	case <-d.ended:
		return d.cmd.ProcessState
	default:
		return nil
	}
}

// Kill sends SIGKILL and waits for the end.
func (d *Daemon) Kill() {
	_ = d.Signal(os.Kill) // it may have ended
	<-d.ended
}

// Close is Kill. If coverage is measured, it tries SIGTERM first, because a killed process writes no counters.
func (d *Daemon) Close() {
	if CoverageEnv() != nil && d.Signal(syscall.SIGTERM) == nil {
		d.endsWithin(grace)
	}
	d.Kill()
}

// Stop sends SIGTERM. It returns an error unless the process was running, and exits with 0 in time.
func (d *Daemon) Stop(within time.Duration) error {
	if err := d.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("stop the daemon: %w", err)
	}
	code, err := d.Wait(within)
	if err == nil && code != 0 {
		return fmt.Errorf("the daemon exited with %d after SIGTERM, want 0", code)
	}
	return err
}

// Wait returns the exit code, which is -1 after a signal. If the time passes first, it returns an error and ends the
// process with SIGQUIT, so that the log shows where it hangs.
func (d *Daemon) Wait(within time.Duration) (code int, err error) {
	if !d.endsWithin(within) {
		if d.Signal(syscall.SIGQUIT) == nil {
			d.endsWithin(grace)
		}
		d.Kill()
		return -1, fmt.Errorf("the daemon did not end within %v", within)
	}
	if exit, ok := errors.AsType[*exec.ExitError](d.err); ok {
		return exit.ExitCode(), nil
	}
	return d.State().ExitCode(), d.err
}

func (d *Daemon) endsWithin(limit time.Duration) bool {
	select {
	case <-d.ended:
		return true
	case <-time.After(limit):
		return d.State() != nil
	}
}

// Log returns the standard output and standard error so far.
func (d *Daemon) Log() string { return d.log.text() }

// Tail returns the last lines of the log.
func (d *Daemon) Tail(lines int) string {
	all := strings.Split(strings.TrimRight(d.Log(), "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// AwaitLog blocks until the log has one of the texts. It returns false if the process or the time ends first.
func (d *Daemon) AwaitLog(within time.Duration, texts ...string) bool {
	return d.log.find(within, texts...)
}

// API returns the daemon's API, with which a caller waits until the daemon accepts work.
func (d *Daemon) API(url, credential string) API {
	return API{URL: url, Credential: credential, Ended: d.ended}
}
