package e2e

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/harness"
)

// The longest times that a test waits for the daemon. They allow for slow machines and are no claim about speed.
const (
	readyWithin = 2 * time.Minute
	stopWithin  = 40 * time.Second
)

// daemon is one running process of the daemon.
type daemon struct {
	*harness.Daemon
	in *installation
}

// start starts the daemon. If it still runs at the end of the test, it is killed.
func (in *installation) start() *daemon {
	in.t.Helper()
	return in.startBinary(harness.Binary(in.t))
}

// startBinary starts a binary of the daemon with more variables in its environment.
func (in *installation) startBinary(path string, more ...string) *daemon {
	in.t.Helper()
	return &daemon{harness.Start(in.t, in.daemonCommand(path, more...)), in}
}

// launch is startBinary for any goroutine. The caller must end the process.
func (in *installation) launch(path string) (*daemon, error) {
	d, err := harness.Launch(in.daemonCommand(path))
	return &daemon{d, in}, err
}

func (in *installation) daemonCommand(path string, more ...string) harness.Command {
	return harness.Command{Binary: path, Args: []string{"run", "--config", in.file}, Env: slices.Concat(in.environment, more)}
}

// startDemo starts `lanternist demo`, and waits until it has traffic.
func startDemo(t *testing.T, args ...string) *harness.Daemon {
	t.Helper()
	demo := harness.Start(t, harness.Command{Args: append([]string{"demo"}, args...)})
	t.Cleanup(func() { // a killed demo would leave its folders until the next one starts
		if err := demo.Signal(os.Interrupt); !errors.Is(err, os.ErrProcessDone) {
			_, waited := demo.Wait(readyWithin)
			check(t, errors.Join(err, waited))
		}
	})
	if !demo.AwaitLog(2*readyWithin, "(seed ") {
		t.Fatal("the demo did not start")
	}
	return demo
}

// stop ends the process with SIGTERM. It must exit with 0.
func (d *daemon) stop() {
	d.in.t.Helper()
	check(d.in.t, d.Stop(stopWithin))
}

// exit waits for the end and returns the exit code.
func (d *daemon) exit(within time.Duration) int {
	d.in.t.Helper()
	code, err := d.Wait(within)
	check(d.in.t, err)
	return code
}

// alive fails the test when the process has ended.
func (d *daemon) alive() {
	d.in.t.Helper()
	if state := d.State(); state != nil {
		d.in.t.Fatalf("the daemon has ended: %v", state)
	}
}

// ready waits until every view can be read, and all relays, queues and processes run.
func (d *daemon) ready() {
	d.in.t.Helper()
	check(d.in.t, d.await(harness.Working, readyWithin))
}

// await waits until the daemon has reached a stage. It asks with the installation's credential.
func (d *daemon) await(stage harness.Stage, within time.Duration) error {
	return d.API(d.in.base, d.in.credential).Await(d.in.t.Context(), stage, within)
}

// signalTwice sends the signal to stop in order, and then the one to stop at once. It waits until the daemon has
// received the first, because the kernel merges equal signals that are pending.
func (d *daemon) signalTwice() {
	d.in.t.Helper()
	check(d.in.t, d.Signal(syscall.SIGINT))
	if !d.AwaitLog(stopWithin, "msg=stopping") {
		d.in.t.Fatal("the daemon did not begin to stop after SIGINT")
	}
	if err := d.Signal(syscall.SIGINT); !errors.Is(err, os.ErrProcessDone) {
		check(d.in.t, err)
	}
}
