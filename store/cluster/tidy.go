package cluster

import (
	"context"

	"github.com/lanternist/lanternist/internal/backoff"
)

// tidy releases duties that this process holds without a lease, and forgets nodes that have been silent for long. Such a
// duty is left by a Swap that took effect late, a canceled Campaign or a failed Release.
func (m *Member) tidy(ctx context.Context) {
	_ = backoff.Every(ctx, m.times.beat(), func() error { // it fails only with the end of ctx
		duties, nodes := m.leftovers()
		for _, d := range duties {
			if err := m.release(ctx, d, ""); err != nil {
				return err
			}
		}
		for _, name := range nodes {
			m.forget(ctx, name)
		}
		return nil
	})
}

func (m *Member) leftovers() (duties []Duty, nodes []string) {
	if !m.Reachable() {
		return nil, nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	w := &m.watch
	for _, d := range w.last.Duties {
		if d.Instance == m.self.Instance && m.leases[d.Name] == nil && !m.taking[d.Name] {
			duties = append(duties, d)
		}
	}
	for _, n := range w.last.Nodes {
		if p := w.process(n.Instance); w.silence(p) >= p.times.forget() {
			nodes = append(nodes, n.Name)
		}
	}
	return duties, nodes
}

func (m *Member) forget(ctx context.Context, node string) {
	limited, cancel := context.WithTimeout(ctx, m.times.timeout())
	defer cancel()
	if err := m.duties.Forget(limited, node); err == nil {
		m.log.Info("silent node removed from the roster", "removed", node)
	} else if ctx.Err() == nil {
		m.log.Warn("silent node not removed from the roster, trying again", "removed", node, "error", err)
	}
}
