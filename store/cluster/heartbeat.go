package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// sendHeartbeats sends heartbeats until ctx ends. Between them it reads the roster, to notice released duties early.
func (m *Member) sendHeartbeats(ctx context.Context) {
	interval := m.times.poll()
	if m.Self().Alone {
		interval = m.times.beat()
	}
	answered := true
	_ = backoff.Every(ctx, interval, func() error { // it fails only with the end of ctx
		err := m.step(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && answered:
			m.log.Warn("heartbeat not acknowledged, trying again", "error", err)
		case err == nil && !answered:
			m.log.Info("heartbeats are acknowledged again")
		}
		answered = err == nil
		return nil
	})
}

// step sends a heartbeat if one is due, and otherwise reads the roster.
func (m *Member) step(ctx context.Context) error {
	m.mu.Lock()
	failed := m.failing
	m.mu.Unlock()
	age := m.cfg.Clock().since(*m.acknowledged.Load())
	if !failed && age < m.times.beat()-m.times.poll()/2 {
		return m.Refresh(ctx)
	}
	if age >= m.times.pause() {
		// Another process may have the name by now. A heartbeat would overwrite the evidence.
		if err := m.Refresh(ctx); err != nil {
			return err
		}
	}
	m.collectReport(ctx, m.times.poll())
	return m.beat(ctx)
}

// collectReport updates the reported fields of the heartbeat, unless Config.Report takes longer than a limit.
func (m *Member) collectReport(ctx context.Context, limit time.Duration) {
	if m.cfg.Report == nil {
		return
	}
	if m.report == nil {
		m.report = make(chan Node, 1)
		go func(self Node, answer chan<- Node) {
			n := Node{Name: self.Name, Instance: self.Instance, Address: self.Address, Version: self.Version}
			m.cfg.Report(&n)
			answer <- n
		}(m.Self(), m.report)
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case n := <-m.report:
		m.report = nil
		m.mu.Lock()
		defer m.mu.Unlock()
		s := m.self
		n.Name, n.Instance, n.Beat, n.Timeout, n.Alive = s.Name, s.Instance, s.Beat, s.Timeout, s.Alive
		n.Alone, n.Replaces, n.Machine, n.PID = s.Alone, s.Replaces, s.Machine, s.PID
		m.self = n
	case <-timer.C:
	case <-ctx.Done():
	}
}

// beat sends one heartbeat.
func (m *Member) beat(ctx context.Context) error {
	if err := m.takeTurn(ctx); err != nil {
		return err
	}
	defer m.endTurn()
	if err := context.Cause(m.life); err != nil {
		return err
	}
	m.mu.Lock()
	m.self.Beat++
	self := m.self
	m.mu.Unlock()
	return m.request(ctx, true, func(ctx context.Context) (Roster, error) { return m.duties.Beat(ctx, self) })
}

// Refresh reads the roster now. After it returns nil, Roster has every change that was acknowledged before the call.
// Concurrent calls share requests.
func (m *Member) Refresh(ctx context.Context) error {
	before := m.started.Load()
	if err := m.takeTurn(ctx); err != nil {
		return err
	}
	defer m.endTurn()
	if m.newest > before {
		return nil
	}
	return m.request(ctx, false, m.duties.Roster)
}

func (m *Member) refreshUntilDone(ctx context.Context) error {
	return m.repeat(ctx, m.Refresh)
}

// repeat calls attempt until it succeeds or ctx ends.
func (m *Member) repeat(ctx context.Context, attempt func(context.Context) error) error {
	for {
		err := attempt(ctx)
		if err == nil || backoff.Sleep(ctx, m.times.poll()) != nil {
			return err
		}
	}
}

func (m *Member) takeTurn(ctx context.Context) error {
	select {
	case m.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (m *Member) endTurn() { <-m.turn }

// request gets a roster from the backend and applies it. The caller has the turn.
func (m *Member) request(ctx context.Context, isBeat bool, send func(context.Context) (Roster, error)) error {
	number, sent := m.started.Add(1), m.cfg.Clock()
	limited, cancel := context.WithTimeout(ctx, m.times.pause())
	roster, err := send(limited)
	cancel()
	answered := m.cfg.Clock()

	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		if ctx.Err() == nil {
			m.failing = true
			m.changed.Notify()
		}
		return err
	}
	m.newest = number
	// Before the first heartbeat, Join and Alone watch by reading only.
	counts := !m.failing && (m.self.Beat == 0 || m.Reachable())
	changed := m.watch.observe(roster, sent.Running, answered.Running, counts)
	m.checkName(roster)
	m.checkLeases(roster)
	if isBeat {
		m.acknowledged.Store(&sent) // after checkLeases, so that a lost lease is never confirmed
	}
	if isBeat || m.self.Beat == 0 {
		m.failing = false
	}
	if changed {
		m.roster.Store(&roster)
		m.changed.Notify()
	}
	m.observed.Notify()
	return nil
}

// rivalBeats is how many heartbeats of another process with the same name end this one.
const rivalBeats = 3

// checkName ends the member if another running process has its name. That happens if both joined at the same moment, or
// if this one was stopped while the other joined.
func (m *Member) checkName(roster Roster) {
	other, ok := roster.Node(m.self.Name)
	if !ok || other.Instance == m.self.Instance || m.self.Beat == 0 {
		return
	}
	limit := rivalBeats
	if m.self.Instance < other.Instance {
		limit *= 2 // if both see each other, only one ends
	}
	if slices.Contains(other.Replaces, m.self.Instance) || m.watch.process(other.Instance).beats >= limit {
		m.endLocked(nameInUse(other))
	}
}

func nameInUse(other Node) error {
	return fmt.Errorf("%w: another process runs as %s: stop it, or give each node its own cluster.node", ErrNameInUse, describe(other))
}

// describe names a process for a message.
func describe(n Node) string {
	if n.Address == "" {
		return fmt.Sprintf("%q (process %d)", n.Name, n.PID)
	}
	return fmt.Sprintf("%q (process %d at %s)", n.Name, n.PID, n.Address)
}
