package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
)

// node is one machine of a cluster. Its last daemon is the current one.
type node struct {
	*pausable
	name    string
	owner   *testing.T // its daemons end with this test
	proxies map[nodePath][]*faultproxy.Proxy

	up, paused bool
	// outages is odd while the node cannot answer reads, and increases with each change.
	outages atomic.Int64
}

// nodePath is a group of a node's connections.
type nodePath string

// The paths of a node.
const (
	toState   nodePath = "state"
	toSource  nodePath = "source"
	toSinks   nodePath = "sinks"
	fromNodes nodePath = "nodes" // requests of other nodes; tests reach the API directly
)

// start starts the node's daemon, and does not wait for it.
func (n *node) start() *daemon {
	n.t.Helper()
	owned := *n.pausable
	owned.installation = n.within(n.owner)
	d := owned.start()
	d.in, n.last, n.up, n.paused = n.installation, d, true, false
	if dir := os.Getenv("LANTERNIST_E2E_LOGS"); dir != "" {
		file := fmt.Sprintf("%s-%s-%s.log", strings.ReplaceAll(n.owner.Name(), "/", "-"), time.Now().Format("150405"), n.name)
		n.owner.Cleanup(func() { check(n.owner, os.WriteFile(filepath.Join(dir, file), []byte(d.Log()), 0o600)) })
	}
	return d
}

// kill ends the daemon with SIGKILL.
func (n *node) kill() {
	n.t.Helper()
	n.last.alive()
	n.setServing(false)
	n.last.Kill()
	n.up = false
}

// stop ends the daemon in order.
func (n *node) stop() {
	n.t.Helper()
	n.setServing(false)
	n.last.stop()
	n.up = false
}

// pause stops the daemon with SIGSTOP.
func (n *node) pause() {
	n.t.Helper()
	n.setServing(false)
	n.last.signal(syscall.SIGSTOP)
	n.paused = true
}

// resume ends a pause.
func (n *node) resume() {
	n.t.Helper()
	n.last.signal(syscall.SIGCONT)
	n.paused = false
}

// succeeds runs a command with the node's files, and returns an error unless it exits with 0.
func (n *node) succeeds(args ...string) error {
	n.t.Helper()
	if code, stdout, stderr := n.run(args...); code != 0 {
		return fmt.Errorf("%s at node %s: exit code %d\n%s%s", strings.Join(args, " "), n.name, code, stdout, stderr)
	}
	return nil
}

// setServing records whether the node must answer reads without a token.
func (n *node) setServing(serving bool) {
	if serving == (n.outages.Load()%2 == 1) {
		n.outages.Add(1)
	}
}

// cut holds back all bytes on some paths, as a network does that drops packets. They arrive after heal.
func (n *node) cut(paths ...nodePath) {
	for _, to := range paths {
		if to == toSinks {
			n.setServing(false)
		}
		for _, p := range n.proxies[to] {
			p.Hold(faultproxy.Both)
		}
	}
}

// heal ends all cuts.
func (n *node) heal() {
	n.t.Helper()
	for _, proxies := range n.proxies {
		for _, p := range proxies {
			check(n.t, p.Heal())
		}
	}
}

// isHeld reports whether the daemon waits at a fault point.
func (n *node) isHeld(place string) bool {
	_, err := os.Stat(filepath.Join(n.holds, faultpoint.HoldFile(place)+".held"))
	return err == nil
}

// unhold ends hold, whether or not the daemon has reached the fault point.
func (n *node) unhold(place string) {
	n.t.Helper()
	file := filepath.Join(n.holds, faultpoint.HoldFile(place))
	for _, name := range []string{file, file + ".held"} {
		if err := os.Remove(name); !errors.Is(err, os.ErrNotExist) {
			check(n.t, err)
		}
	}
}

func (n *node) clockFile() string { return filepath.Join(n.holds, "clock") }

// setClock makes the daemon's wall clock differ from the machine's. It waits until the Date of an answer shows this.
func (n *node) setClock(shift time.Duration) {
	n.t.Helper()
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		n.t.Skip("the clock of a process can only be changed on linux/amd64")
	}
	check(n.t, os.WriteFile(n.clockFile(), fmt.Append(nil, int(shift.Seconds())), 0o600))
	devstack.Eventually(n.t, readyWithin, func() error {
		a, err := n.ask(http.MethodGet, "/healthz", nil)
		if err != nil {
			return err
		}
		date, err := time.Parse(time.RFC1123, a.header.Get("Date"))
		if off := time.Until(date) - shift; err == nil && off.Abs() > 2*time.Second {
			return fmt.Errorf("the clock of node %s is %v from where it should be", n.name, off)
		}
		return err
	})
}
