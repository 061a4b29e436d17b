//go:build linux

package e2e

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestFaultDemoCluster kills the leader of a demo with the command that the demo prints. Its comparison must succeed.
func TestFaultDemoCluster(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	faults.Cause(t, faults.Fault{
		ID: "cluster-demo-leader-killed", Area: "Process",
		Fault:   "The leader of the demo is killed",
		Promise: "The demo's comparison finds all documents right.",
		Answer:  "nothing: the other node takes over",
	})
	demo := startDemo(t, "--once", "--nodes=2", "--for=20s", "--listen", harness.Address(t),
		"--customers=200", "--products=100", "--orders=500", "--rate=20")
	kill := regexp.MustCompile(`kill -9 .*`).FindString(demo.Log())
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", kill).CombinedOutput(); err != nil || kill == "" {
		t.Fatalf("%q: %v: %s", kill, err, out)
	}
	<-demo.Ended()
	takeOver := regexp.MustCompile(`(?s)Node \w has ended.*Node \w is the leader.*different 0, missing 0, extra 0, dead letters 0`)
	if !demo.State().Success() || !takeOver.MatchString(demo.Log()) {
		t.Errorf("the demo has ended with %v; want a take-over and equal documents", demo.State())
	}
}
