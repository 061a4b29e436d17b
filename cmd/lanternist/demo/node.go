package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"github.com/google/renameio/v2"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/servers"
)

const (
	restartAfter = 10 * time.Second // long enough to watch the take-over
	stopWithin   = time.Minute
)

// node is one daemon of a cluster. It runs in its own process, so that the user can kill it.
type node struct {
	name, address string
	file          string // of the configuration
	pid           int    // 0 while it does not run; guarded by cluster.mu
}

// supervise runs a node until ctx ends, and starts it again after a signal has ended it. It returns the error of a
// node that fails.
func (c *cluster) supervise(ctx context.Context, n *node) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("start node %s: %w", n.name, err)
	}
	for {
		cmd := exec.CommandContext(ctx, program, "run", "--config", n.file)
		cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, stopWithin
		cmd.Stderr = &nodeLog{name: n.name, say: c.say}
		var noted error
		err := servers.RunChild(cmd, func() { noted = c.setProcess(n, cmd.Process.Pid) })
		if noted = errors.Join(noted, c.setProcess(n, 0)); noted != nil || ctx.Err() != nil {
			return noted
		}
		if err != nil && (cmd.ProcessState == nil || cmd.ProcessState.Exited()) {
			return fmt.Errorf("node %s has failed: %w", n.name, err)
		}
		c.say("Node %s has ended, and starts again in %s.", n.name, output.Duration(restartAfter))
		if backoff.Sleep(ctx, restartAfter) != nil {
			return nil //nolint:nilerr // the demo was stopped
		}
	}
}

func (c *cluster) setProcess(n *node, pid int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.pid = pid
	return c.writeLeader()
}

// writeLeader stores the leader's process id, or removes the file if no leader runs. The caller holds mu.
func (c *cluster) writeLeader() error {
	for _, n := range c.nodes {
		if n.name == c.leader && n.pid != 0 {
			return renameio.WriteFile(c.pidFile, []byte(strconv.Itoa(n.pid)+"\n"), 0o600)
		}
	}
	return os.RemoveAll(c.pidFile)
}

// nodeLog prints each line of a node's log after the node's name.
type nodeLog struct {
	name string
	say  func(string, ...any)
	rest []byte
}

// Write implements io.Writer.
func (l *nodeLog) Write(p []byte) (int, error) {
	l.rest = append(l.rest, p...)
	for {
		line, rest, found := bytes.Cut(l.rest, []byte("\n"))
		if !found {
			return len(p), nil
		}
		l.say("node %s: %s", l.name, line)
		l.rest = rest
	}
}
