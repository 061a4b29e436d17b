package node

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/cluster"
)

// instructEvery is how often the leader sends a follower its assignments.
const instructEvery = 250 * time.Millisecond

// links sends the followers their assignments, and keeps their reports. It is safe for concurrent use.
type links struct {
	placer *placer
	sent   atomic.Uint64

	mu  sync.Mutex
	all map[string]link // by node
}

// link is what the leader knows of a follower's views.
type link struct {
	instance string
	failing  time.Time // the start of the first unanswered request; zero if the last one was answered
	ready    time.Time // when the node was last seen ready, or first seen
	complete time.Time // when the node last reached every service that the leader reaches, or was first seen
	report   hostReport
	asked    time.Time // the start of the request that report answers
}

// works reports whether the follower has not been silent for a timeout.
func (l link) works(timeout time.Duration) bool {
	return l.failing.IsZero() || time.Since(l.failing) < timeout
}

// view returns the follower's report of the wanted version of a view.
func (l link) view(v daemon.PlacedView) (viewReport, bool) {
	if report, ok := l.report.Views[v.Name]; ok && report.Key == versionOf(v).key() {
		return report, true
	}
	return viewReport{}, false
}

// of returns the link to a node.
func (s *links) of(other cluster.Node) link {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[string]link{}
	}
	l := s.all[other.Name]
	if l.instance != other.Instance {
		l = link{instance: other.Instance, ready: time.Now(), complete: time.Now()}
	}
	if other.Ready {
		l.ready = time.Now()
	}
	if !s.placer.reach.misses(other, other.Unreachable) {
		l.complete = time.Now()
	}
	s.all[other.Name] = l
	return l
}

// instructName returns the name of the step that sends a node its assignments.
func instructName(node string) string { return "instruct node " + node }

// due returns a step for each follower that has or had views, or is preferred for one.
func (s *links) due(roster cluster.Roster) (due []schedule.Step) {
	p := s.placer
	preferred := slices.Collect(maps.Values(p.placement()))
	for _, other := range roster.Nodes {
		holds := slices.ContainsFunc(roster.Duties, func(d cluster.Duty) bool { return d.Instance == other.Instance })
		if other.Name == p.name || !other.Alive || !holds && !slices.Contains(preferred, other.Name) && len(s.of(other).report.Views) == 0 {
			continue
		}
		due = append(due, schedule.Step{
			Name: instructName(other.Name), Periodic: true, Background: true, Pause: instructEvery,
			Run: func(ctx context.Context) error { return s.instruct(ctx, other) },
		})
	}
	return due
}

// instruct sends a follower its assignments, and stores its report.
func (s *links) instruct(ctx context.Context, other cluster.Node) error {
	p, began := s.placer, time.Now()
	if err := p.lease.Confirm(ctx); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	var report hostReport
	asking := p.peers.call(limited, other.Name, routeViews, s.assignments(other), &report)
	was := s.of(other)
	if asking != nil && was.failing.IsZero() && ctx.Err() == nil {
		p.log.Warn("node does not answer for its views", "other", other.Name, "error", asking)
	}
	var err error
	for _, view := range s.store(other.Name, began, report, asking) {
		err = errors.Join(err, p.views.Stores.Letters.Recount(ctx, view))
	}
	for view, now := range report.Views {
		if now.Refusal != "" && now.Refusal != was.report.Views[view].Refusal {
			p.log.Warn("view cannot run on its preferred node", "view", view, "other", other.Name, "why", now.Refusal)
		}
	}
	return err
}

// assignments returns the views of a follower.
func (s *links) assignments(other cluster.Node) assignments {
	p := s.placer
	now, roster := p.views.Snapshot(), p.member.Roster()
	a := assignments{
		Format: assignmentFormat, Term: p.lease.Term(), Number: s.sent.Add(1),
		Epoch: p.views.Epoch(), Head: p.views.Stores.Journal.Head().Offset, Newest: now.NewestDefinition(), Claims: p.claimsAssignments(now),
	}
	for _, v := range now.Views() {
		if p.candidate(v) != other.Name || !p.canHost(other) {
			continue
		}
		duty := roster.Duty(cluster.ViewDuty(v.Name))
		run := p.destination(v, roster) == other.Name && p.isWith(roster, v.Name, other.Name)
		a.Views = append(a.Views, assignment{viewVersion: versionOf(v), Run: run, Term: duty.Term})
	}
	return a
}

// store records the result of a request. It returns the views whose dead letters must be counted again.
func (s *links) store(node string, began time.Time, report hostReport, err error) (stale []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, l := s.placer, s.all[node]
	if err == nil {
		l.failing, l.report, l.asked = time.Time{}, report, began
	} else if l.failing.IsZero() {
		l.failing = began
	}
	s.all[node] = l
	for name, view := range report.Views {
		d := p.duties.of(name)
		if d.Held() || len(view.Statuses) == 0 {
			continue
		}
		d.statuses.Store(&view.Statuses)
		// Only a projector that follows its generation has claimed the journal from its checkpoint.
		if !slices.ContainsFunc(view.Statuses, func(s projectors.Status) bool { return s.State != projectors.StateRunning }) {
			p.retain(p.views.Snapshot().View(name), report.Needs)
		}
		if slices.ContainsFunc(view.Statuses, func(s projectors.Status) bool { return s.Parked != p.views.Stores.Letters.Count(s.Projector) }) {
			stale = append(stale, name)
		}
	}
	return stale
}
