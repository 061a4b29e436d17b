package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"slices"

	"github.com/lanternist/lanternist/internal/backoff"
)

// Join sends the first heartbeat of a node. The caller then calls Run.
//
// If the roster has an earlier process of the node, Join replaces it: at once if it ran on this machine and has ended,
// and otherwise when its leases have paused. If that process still sends heartbeats, Join returns ErrNameInUse.
func Join(ctx context.Context, duties Duties, cfg Config, log *slog.Logger) (*Member, error) {
	m, err := newMember(duties, cfg, log)
	if err == nil {
		err = m.join(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("join the cluster: %w", err)
	}
	return m, nil
}

func (m *Member) join(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.times.patience())
	defer cancel()
	m.collectReport(ctx, m.times.patience())
	running, found, err := m.awaitSilence(ctx, func(p *process) bool {
		return p.node.Name == m.cfg.Node && m.watch.silence(p) < p.times.pause()
	})
	if err != nil {
		return err
	}
	if found {
		return nameInUse(running)
	}
	roster := m.Roster()
	if earlier, ok := roster.Node(m.cfg.Node); ok {
		m.self.Replaces = []string{earlier.Instance}
		for _, instance := range earlier.Replaces {
			if slices.ContainsFunc(roster.Duties, func(d Duty) bool { return d.Instance == instance }) {
				m.self.Replaces = append(m.self.Replaces, instance)
			}
		}
	}
	if leader, ok := roster.Holder(Source); ok && leader.Alone {
		m.log.Warn("a process without a cluster section holds the deployment; this node takes no duty while it runs",
			"process", describe(leader))
	}
	return m.repeat(ctx, m.beat)
}

// runningBeats is how many new heartbeats show that a process runs. A single one may be the last of a killed process.
const runningBeats = 2

// awaitSilence reads the roster until no node of it is suspect, or until a suspect node is found to be running. It is
// called before the first heartbeat, when no other goroutine has the member.
func (m *Member) awaitSilence(ctx context.Context, suspect func(*process) bool) (running Node, found bool, err error) {
	for {
		if err := m.refreshUntilDone(ctx); err != nil {
			return Node{}, false, err
		}
		silent := true
		for _, n := range m.Roster().Nodes {
			switch p := m.watch.process(n.Instance); {
			case p.ended || !suspect(p):
			case hasEnded(n):
				p.ended, p.expires = true, 0
			case p.beats >= runningBeats:
				return n, true, nil
			default:
				silent = false
			}
		}
		if silent {
			return Node{}, false, nil
		}
		if err := backoff.Sleep(ctx, m.times.poll()); err != nil {
			return Node{}, false, fmt.Errorf("wait for the end of an earlier process: %w", err)
		}
	}
}
