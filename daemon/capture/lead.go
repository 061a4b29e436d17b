package capture

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/cluster"
)

// The record of identities names a mirror only if its last writer was no node of a cluster. The load numbers are then
// not valid, and only that mirror is current.

// stillLeads returns an error if another node has become the leader.
func (s *Source) stillLeads(ctx context.Context) error {
	if s.confirm == nil {
		return nil
	}
	return s.confirm(ctx)
}

// renewForeignMirror replaces the mirror of a node if the record of identities excludes it. A single daemon stops
// instead, because its mirror is the only one.
func (s *Source) renewForeignMirror(ctx context.Context) error {
	if s.cfg.Cluster == nil {
		return nil
	}
	r, _, err := identity.Read(ctx, s.stores.Control)
	if err != nil || r == nil || r.Journal.ID == "" {
		return err
	}
	switch m, err := mirrorFacts(s.cfg, s.stores.Mirror); {
	case err != nil || m.Journal == "":
		return err
	case m.Journal != r.Journal.ID:
		return renewMirror(s.stores, s.log, "it belongs to another journal")
	case r.Mirror != "" && m.ID != r.Mirror:
		return renewMirror(s.stores, s.log, "a daemon without a cluster has used another mirror since")
	}
	return nil
}

// openLoads drops the tables that another leader has loaded again. In a cluster, it then stores the loads of this
// mirror. The mirror has caught up with the journal.
func (s *Source) openLoads(ctx context.Context) error {
	open, afterCluster := s.stores, s.identity.Mirror == "" && s.identity.Journal.ID != ""
	if s.cfg.Cluster == nil && !afterCluster {
		return nil
	}
	r, err := cluster.ReadLoads(ctx, open.Control)
	if err != nil {
		return err
	}
	valid := s.identity.Mirror == "" && r.Journal == open.Journal.Identity()
	if valid {
		if err := dropOutdated(r, open.Mirror); err != nil {
			return err
		}
	}
	switch {
	case s.cfg.Cluster == nil: // it changes tables without load numbers from now on
		if s.identity.Mirror, err = open.Mirror.Identity(); err == nil {
			err = s.identity.Write(ctx, open.Control)
		}
	case valid:
		s.loads, err = cluster.ContinueLoads(ctx, open.Control, r, open.Mirror)
	default:
		s.loads, err = cluster.BeginLoads(ctx, open.Control, r, open.Journal.Identity(), open.Mirror)
	}
	return err
}

// lead returns the hooks with the work that a leader does for its followers. The journal keeps what they need from now
// on.
func (s *Source) lead(hooks Hooks) Hooks {
	if s.loads == nil {
		return hooks
	}
	onTables := hooks.OnTables
	hooks.OnTables = func(states []ingest.TableState) {
		var stopped []uint32
		for _, t := range states {
			if t.Problem != "" {
				stopped = append(stopped, t.OID)
			}
		}
		s.loads.SetStopped(stopped)
		if onTables != nil {
			onTables(states)
		}
	}
	hooks.Jobs = append(slices.Clip(hooks.Jobs), s.loads.Run)
	if roster := hooks.Roster; roster != nil {
		readers := s.retain(roster(), nil)
		hooks.Jobs = append(hooks.Jobs, func(ctx context.Context) error {
			return backoff.Every(ctx, retainEvery, func() error {
				readers = s.retain(roster(), readers)
				return nil
			})
		})
	}
	return hooks
}

// retainEvery is how often the journal learns what other nodes need.
const retainEvery = 250 * time.Millisecond

// retain makes the journal keep what other nodes need, and returns their names as its readers. A node that has failed
// counts until its views have moved. before is the result of the last call.
func (s *Source) retain(roster cluster.Roster, before []string) (readers []string) {
	for _, n := range roster.Nodes {
		holds := slices.ContainsFunc(roster.Duties, func(d cluster.Duty) bool { return d.Node == n.Name })
		if n.Name != s.cfg.Cluster.Node && n.Needs != 0 && (n.Alive || holds) {
			readers = append(readers, "node "+n.Name)
			s.stores.Journal.Retain("node "+n.Name, n.Needs)
		}
	}
	for _, name := range before {
		if !slices.Contains(readers, name) {
			s.stores.Journal.Release(name)
		}
	}
	return readers
}

// Position implements cluster.FeedSource. It may be called only in a cluster.
func (c *Capture) Position() (cluster.LeaderPosition, <-chan struct{}) {
	s, stats := c.source, c.Stats()
	progress, changed := s.stores.Mirror.Progress()
	p := cluster.LeaderPosition{Journal: s.stores.Journal.Identity(), Epoch: s.epoch(), LSN: progress.LSN, Connected: stats.Connected, HeldBy: stats.HeldBy}
	p.Sequence = s.stores.Journal.Head().Offset.Sequence()
	p.Loads = s.loads.Revision()
	if k := stats.Keepalive; !k.Time.IsZero() {
		p.Keepalive, p.Age = k.WALEnd, time.Since(stats.CurrentAt())
	}
	return p, changed
}

// Ask implements cluster.FeedSource.
func (c *Capture) Ask(until pglogrepl.LSN) {
	c.Reader.RequestPosition(until)
	c.Reader.RequestKeepalive()
}
