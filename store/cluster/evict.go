package cluster

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"time"
)

// eviction is a call of Config.Evict. The campaigns for all duties of one holder share it.
type eviction struct {
	started time.Duration // by Moment.Running
	done    chan struct{}
}

// evict ends the connections of a duty's holder, and waits for that for one heartbeat interval at most. It reports
// whether there was anything to do.
//
// The connections of a replaced holder have the same name as those of its successor. They are ended only if a Swap was
// blocked.
func (m *Member) evict(ctx context.Context, d Duty, blocked bool) bool {
	if m.cfg.Evict == nil || d.Instance == "" {
		return false
	}
	now := m.cfg.Clock().Running
	m.mu.Lock()
	if n, ok := m.watch.last.Node(d.Node); ok && n.Instance != d.Instance && !blocked {
		m.mu.Unlock()
		return false
	}
	maps.DeleteFunc(m.evictions, func(_ string, e *eviction) bool { return now-e.started >= m.times.timeout() })
	e := m.evictions[d.Instance]
	if e == nil {
		e = &eviction{started: now, done: make(chan struct{})}
		m.evictions[d.Instance] = e
		holder := m.watch.process(d.Instance).node
		holder.Name, holder.Instance = d.Node, d.Instance
		go m.runEviction(holder, e.done)
	}
	m.mu.Unlock()

	timer := time.NewTimer(e.started + m.times.beat() - now)
	defer timer.Stop()
	select {
	case <-e.done:
	case <-timer.C:
	case <-ctx.Done():
	}
	return true
}

func (m *Member) runEviction(holder Node, done chan<- struct{}) {
	defer close(done)
	ctx, cancel := context.WithTimeout(m.life, m.times.timeout())
	defer cancel()
	if err := m.cfg.Evict(ctx, holder); err != nil && m.life.Err() == nil {
		m.log.Warn("connections of a silent node not ended", "holder", holder.Name, "error", err)
	}
}

// maxApplicationName leaves room for a suffix within the 63 bytes that Postgres keeps.
const maxApplicationName = 48

var unusualCharacter = regexp.MustCompile(`[^A-Za-z0-9_.-]`)

// ApplicationName returns the prefix of the application_name of a node's Postgres connections, such as
// "lanternist:shop:a:". It has at most 48 bytes of ASCII, and is never a prefix of the result for another node or slot.
// Long or unusual names are shortened and get a hash.
func ApplicationName(slot, node string) string {
	name := "lanternist:" + slot + ":" + node + ":"
	if len(name) <= maxApplicationName && !unusualCharacter.MatchString(slot+node) {
		return name
	}
	sum := sha256.Sum256([]byte(slot + "\x00" + node))
	return fmt.Sprintf("lanternist:%.19s~%x:", unusualCharacter.ReplaceAllString(node, "_"), sum[:8])
}
