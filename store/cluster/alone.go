package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/lanternist/lanternist/store/control"
)

// Alone takes Source for a process that is no node of a cluster, and sends heartbeats until leave is called. ctx limits
// only the call. name identifies the process in the messages of others; it gets a random suffix.
//
// Alone returns control.ErrLocked if another such process or a node of a cluster is running. It waits for the timeout
// of those that ended without leaving, unless they ran on this machine. It frees the duties that they held.
func Alone(ctx context.Context, duties Duties, name string, log *slog.Logger) (lease *Lease, leave func() error, err error) {
	m, err := newMember(duties, Config{Node: name + "~" + rand.Text()[:6]}, log)
	if err != nil {
		return nil, nil, err
	}
	m.self.Alone = true
	limited, cancel := context.WithTimeout(ctx, m.times.patience())
	defer cancel()
	running, found, err := m.awaitSilence(limited, m.watch.alive)
	if found {
		return nil, nil, lockedBy(running)
	}
	if err == nil {
		err = m.repeat(limited, m.beat)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("lock the deployment: %w", err)
	}

	ctx = context.WithoutCancel(ctx)
	ran := make(chan error, 1)
	go func() { ran <- m.Run(ctx) }()
	leave = sync.OnceValue(func() error { return errors.Join(m.Leave(ctx), <-ran) })
	if lease, err = m.takeAlone(limited); err != nil {
		return nil, nil, errors.Join(err, leave())
	}
	return lease, leave, nil
}

// takeAlone takes Source and frees all other duties, so that a stopped node loses them before it continues. It removes
// earlier lone processes from the roster.
func (m *Member) takeAlone(ctx context.Context) (*Lease, error) {
	lease, err := m.takeSource(ctx)
	if err != nil {
		return nil, err
	}
	for _, d := range m.Roster().Duties {
		if d.Name == Source || d.Instance == "" {
			continue
		}
		if holder, held := m.Roster().Holder(d.Name); held && holder.Alive {
			return nil, lockedBy(holder)
		}
		if err := m.change(ctx, d, Duty{Name: d.Name, Term: d.Term + 1}); err != nil {
			return nil, fmt.Errorf("free duty %s of node %s: %w", d.Name, d.Node, err)
		}
	}
	for _, n := range m.Roster().Nodes {
		if n.Alone && !n.Alive {
			m.forget(ctx, n.Name)
		}
	}
	return lease, nil
}

// takeSource is a Campaign that gives up when the holder is running.
func (m *Member) takeSource(ctx context.Context) (*Lease, error) {
	c := campaign{m: m, duty: Source}
	for {
		m.mu.Lock()
		observed := m.observed.Next()
		holder := *m.watch.process(m.watch.last.Duty(Source).Instance)
		running := m.watch.alive(&holder) && holder.beats >= runningBeats && holder.node.Instance != m.self.Instance
		m.mu.Unlock()
		if running {
			return nil, lockedBy(holder.node)
		}
		lease, err := c.try(ctx)
		if lease != nil {
			return lease, nil
		}
		if err == nil {
			err = m.await(ctx, observed)
		}
		if err != nil {
			return nil, fmt.Errorf("lock the deployment: %w", err)
		}
	}
}

func lockedBy(n Node) error {
	if n.Alone {
		return fmt.Errorf("%w: lanternist runs as %s: stop it, or add a cluster section to run several daemons",
			control.ErrLocked, describe(n))
	}
	return fmt.Errorf("%w: node %s of a cluster is running: stop all nodes, or add a cluster section to join them",
		control.ErrLocked, describe(n))
}
