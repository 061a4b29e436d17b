package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/testing/devstack"
)

// The longest times that a test waits for the daemon. They allow for slow machines and are no claim about speed.
const (
	readyWithin = 2 * time.Minute
	stopWithin  = 40 * time.Second
)

// daemon is one running process of the daemon.
type daemon struct {
	in    *installation
	cmd   *exec.Cmd
	log   *daemonLog
	ended chan struct{}
	code  int // exit code, valid when it has ended
}

// start starts the daemon. If it still runs at the end of the test, it is killed.
func (in *installation) start() *daemon {
	in.t.Helper()
	path, err := binaryPath()
	if err != nil {
		in.t.Fatal(err)
	}
	return in.startBinary(path)
}

// startBinary starts a binary of the daemon with more variables in its environment.
func (in *installation) startBinary(path string, more ...string) *daemon {
	in.t.Helper()
	d, err := in.launch(path, more...)
	if err != nil {
		in.t.Fatalf("start the daemon: %v", err)
	}
	in.t.Cleanup(func() {
		d.kill()
		text := d.log.text()
		if strings.Contains(text, "DATA RACE") || strings.Contains(text, "panic:") {
			in.t.Errorf("the daemon:\n%s", tail(text, 120))
		} else if in.t.Failed() {
			in.t.Logf("the daemon's log ends:\n%s", tail(text, 60))
		}
	})
	return d
}

// launch is startBinary for any goroutine. The caller must end the process.
func (in *installation) launch(path string, more ...string) (*daemon, error) {
	d := &daemon{in: in, log: newDaemonLog(), ended: make(chan struct{})}
	d.cmd = exec.Command(path, "run", "--config", in.file)
	d.cmd.Env, d.cmd.Stdout, d.cmd.Stderr, d.cmd.SysProcAttr = slices.Concat(in.environment, more), d.log, d.log, child()
	if err := d.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = d.cmd.Wait() // ProcessState has the exit code
		d.code = d.cmd.ProcessState.ExitCode()
		d.log.end()
		close(d.ended)
	}()
	return d, nil
}

// kill ends the process with SIGKILL and waits for its end.
func (d *daemon) kill() {
	_ = d.cmd.Process.Kill() // it may have ended
	<-d.ended
}

// stop ends the process with SIGTERM. It must exit with 0.
func (d *daemon) stop() {
	d.in.t.Helper()
	if err := d.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		d.in.t.Fatalf("stop the daemon: %v", err)
	}
	if code := d.exit(stopWithin); code != 0 {
		d.in.t.Fatalf("the daemon exited with %d after SIGTERM, want 0", code)
	}
}

// exit waits for the end and returns the exit code.
func (d *daemon) exit(within time.Duration) int {
	d.in.t.Helper()
	limit := time.NewTimer(within)
	defer limit.Stop()
	select {
	case <-d.ended:
		return d.code
	case <-limit.C:
		_ = d.cmd.Process.Signal(syscall.SIGQUIT) // so the log shows where it hangs
		d.in.t.Fatalf("the daemon did not end within %v", within)
		return -1
	}
}

// alive fails the test when the process has ended.
func (d *daemon) alive() {
	d.in.t.Helper()
	select {
	case <-d.ended:
		d.in.t.Fatalf("the daemon has ended with exit code %d", d.code)
	default:
	}
}

// ready waits until every view can be read, and all relays, queues and processes run.
func (d *daemon) ready() {
	d.in.t.Helper()
	devstack.Eventually(d.in.t, readyWithin, func() error {
		d.alive()
		var s struct {
			Projectors []struct{ Projector, View, State string }
		}
		if err := errors.Join(d.in.get("/readyz", nil), d.in.get("/v1/status", &s)); err != nil {
			return err
		}
		for _, p := range s.Projectors {
			if p.View == "" && p.State != "running" && p.State != "retrying" {
				return fmt.Errorf("%s is %s", p.Projector, p.State)
			}
		}
		return nil
	})
}

// daemonLog has the output of a daemon.
type daemonLog struct {
	mu      sync.Mutex
	content bytes.Buffer
	ended   bool
	more    chan struct{} // closed when there is more output
}

func newDaemonLog() *daemonLog { return &daemonLog{more: make(chan struct{})} }

func (l *daemonLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.more)
	l.more = make(chan struct{})
	return l.content.Write(p)
}

func (l *daemonLog) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
	close(l.more)
	l.more = make(chan struct{})
}

func (l *daemonLog) text() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.content.String()
}

// find waits until the log has one of the texts. It returns false if the process or the time ended before.
func (l *daemonLog) find(within time.Duration, texts ...string) bool {
	limit := time.NewTimer(within)
	defer limit.Stop()
	for {
		l.mu.Lock()
		found, ended, more := slices.ContainsFunc(texts, func(text string) bool {
			return bytes.Contains(l.content.Bytes(), []byte(text))
		}), l.ended, l.more
		l.mu.Unlock()
		if found || ended {
			return found
		}
		select {
		case <-more:
		case <-limit.C:
			return false
		}
	}
}

// TestDaemonLog tests find.
func TestDaemonLog(t *testing.T) {
	l := newDaemonLog()
	go func() {
		fmt.Fprint(l, "level=INFO msg=lis")
		fmt.Fprintln(l, "tening")
	}()
	if !l.find(time.Minute, "msg=other", "msg=listening") {
		t.Error("not found")
	}
	l.end()
	if l.find(time.Minute, "nothing") {
		t.Error("found in a log that has ended")
	}
}

// signalTwice sends the signal to stop in order, and then the one to stop at once. It waits until the daemon has
// received the first, because the kernel merges equal signals that are pending.
func (d *daemon) signalTwice() {
	d.in.t.Helper()
	check(d.in.t, d.cmd.Process.Signal(syscall.SIGINT))
	if !d.log.find(stopWithin, "msg=stopping") {
		d.in.t.Fatal("the daemon did not begin to stop after SIGINT")
	}
	if err := d.cmd.Process.Signal(syscall.SIGINT); !errors.Is(err, os.ErrProcessDone) {
		check(d.in.t, err)
	}
}
