//go:build linux

package e2e

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/faults"
)

// TestFaultDemoCluster kills the leader of a demo with the command that the demo prints. Its comparison must succeed.
func TestFaultDemoCluster(t *testing.T) {
	faults.Cause(t, faults.Fault{
		ID: "cluster-demo-leader-killed", Area: "Process", Heavy: true,
		Fault:   "The leader of the demo is killed",
		Promise: "The demo's comparison finds all documents right.",
		Answer:  "nothing: the other node takes over",
	})
	path, err := binaryPath()
	check(t, err)
	log := newDaemonLog()
	demo := exec.CommandContext(t.Context(), path, "demo", "--nodes=2", "--once", "--for=20s", "--listen", freeAddress(t),
		"--customers=200", "--products=100", "--orders=500", "--rate=20")
	demo.Stdout, demo.Stderr, demo.SysProcAttr = log, log, child()
	demo.Cancel, demo.WaitDelay = func() error { return demo.Process.Signal(os.Interrupt) }, readyWithin
	check(t, demo.Start())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer log.end()
		_ = demo.Wait() // ProcessState has the exit code
	}()
	t.Cleanup(func() {
		<-ended
		t.Logf("the demo:\n%s", tail(log.text(), 80))
	})
	if !log.find(2*readyWithin, "Traffic for") {
		t.Fatal("the demo did not start")
	}
	kill := regexp.MustCompile(`kill -9 .*`).FindString(log.text())
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", kill).CombinedOutput(); err != nil || kill == "" {
		t.Fatalf("%q: %v: %s", kill, err, out)
	}
	<-ended
	takeOver := regexp.MustCompile(`(?s)Node \w has ended.*Node \w is the leader.*different 0, missing 0, extra 0, dead letters 0`)
	if !demo.ProcessState.Success() || !takeOver.MatchString(log.text()) {
		t.Errorf("the demo has ended with %v; want a take-over and equal documents", demo.ProcessState)
	}
}
