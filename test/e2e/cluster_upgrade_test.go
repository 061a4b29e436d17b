package e2e

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// laterBinary builds the daemon with another version.
func laterBinary(t *testing.T, flags ...string) string {
	t.Helper()
	return buildBinary(t, append(flags, "-tags=faultpoint,disable_grpc_modules", "-ldflags=-w -X main.version=v99.0.0")...)
}

// otherHashes returns the flag for a build that computes another hash for every view.
func otherHashes(t *testing.T) (flag string) {
	t.Helper()
	file, err := filepath.Abs("../../views/hash.go")
	check(t, err)
	text, err := os.ReadFile(file)
	check(t, err)
	changed := bytes.Replace(text, []byte(`hashFormat = "`), []byte(`hashFormat = "later `), 1)
	if bytes.Equal(changed, text) {
		t.Fatalf("%s has no hashFormat", file)
	}
	replacement, overlay := filepath.Join(t.TempDir(), "hash.go"), filepath.Join(t.TempDir(), "overlay.json")
	list, err := json.Marshal(map[string]any{"Replace": map[string]string{file: replacement}})
	check(t, err)
	check(t, os.WriteFile(replacement, changed, 0o600))
	check(t, os.WriteFile(overlay, list, 0o600))
	return "-overlay=" + overlay
}

// upgrade restarts a node with another binary, and waits until a load balancer would use it.
func (r *drill) upgrade(n *node, binary string) {
	r.t.Helper()
	n.stop()
	n.binary = binary
	check(r.t, n.start().await(harness.Readable, readyWithin))
}

// upgradeDrill starts three nodes under traffic. The first one leads, and the second one has the view shelf.
func upgradeDrill(t *testing.T) *drill {
	t.Helper()
	r := newDrill(t, clusterOptions{nodes: 3, section: "views: {shelf: b}"})
	r.stepDownTo(r.nodes[0])
	r.runsOn("shelf", r.nodes[1])
	r.flows(r.nodes...)
	return r
}

// TestFaultClusterUpgrade upgrades the followers and then the leader.
func TestFaultClusterUpgrade(t *testing.T) {
	testplan.Subject(t, "cluster/versions")
	faults.Cause(t, faults.Fault{
		ID: "cluster-upgrade", Area: "Process", Answer: clusterAnswer,
		Fault: "The nodes are restarted with a later version, one at a time", Promise: "No view is built again. " + clusterPromise,
	})
	binary := laterBinary(t)
	r := upgradeDrill(t)
	for _, n := range slices.Backward(r.nodes) {
		r.upgrade(n, binary)
		r.steady()
		r.runsOn("shelf", r.nodes[1])
		r.flows(r.nodes...)
	}
	t.Log(r.judge())
	r.finish()
}

// TestFaultClusterUpgradeRebuilds upgrades to a version that must build all views again. Each version leads while the
// other one is running.
func TestFaultClusterUpgradeRebuilds(t *testing.T) {
	testplan.Subject(t, "cluster/versions")
	faults.Cause(t, faults.Fault{
		ID: "cluster-upgrade-rebuilds", Area: "Process", Answer: clusterAnswer,
		Fault:   "The nodes are restarted with a later version that compiles the views differently",
		Promise: "Each view is built once, when all nodes have that version. " + clusterPromise,
	})
	binary := laterBinary(t, otherHashes(t))
	r := upgradeDrill(t)
	a, b, c := r.nodes[0], r.nodes[1], r.nodes[2]

	r.upgrade(b, binary)
	r.steady()
	r.runsOn("shelf", a)
	r.flows(r.nodes...)
	r.judge()

	r.noise()
	r.stepDownTo(b)
	if !b.last.AwaitLog(readyWithin, "view is built again when all nodes have the same version") {
		t.Fatalf("the later version does not wait for the other nodes:\n%s", b.last.Tail(20))
	}
	r.upgrade(c, binary)
	if now := b.status().generations(); !maps.Equal(now, r.generations) {
		t.Errorf("the generations are %v beside an earlier version, and were %v", now, r.generations)
	}

	r.upgrade(a, binary)
	r.steady()
	r.flows(r.nodes...)
	for _, view := range r.views {
		for sink := range r.sinks() {
			r.generations[view+"."+sink]++
		}
	}
	t.Log(r.judge())
	r.finish()
}
