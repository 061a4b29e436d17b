package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

const (
	// unreadyLimit is how long a node keeps its views while it is not ready. A burst of changes must not move them.
	unreadyLimit = 30 * time.Second
	// returnPause is how long a view stays on the leader after its node has returned it, or has not taken it.
	returnPause = 30 * time.Second
)

// placer decides on the leader where each view runs. It is safe for concurrent use.
//
// A view runs on its preferred node only while nothing about it is to change. The leader takes it back to build another
// definition, to handle a changed table, or to remove it. So the leader is the only writer of the record and of the
// acceptances. It keeps the projectors of all views in its state, and runs those whose duty it holds.
type placer struct {
	*nodeParts
	lease  *cluster.Lease      // of the leader
	views  *daemon.LeaderViews // set by Attach
	duties viewDuties
	links  links

	mu    sync.Mutex
	moves map[string]move // by view
}

// move is the last move of a view to its preferred node.
type move struct {
	to    string
	key   string    // of the view's version
	given time.Time // zero once the leader has taken the view back
	pause time.Time // the view stays on the leader until then
}

func newPlacer(n *nodeParts, lease *cluster.Lease) *placer {
	p := &placer{nodeParts: n, lease: lease, moves: map[string]move{}}
	p.links.placer = p
	return p
}

// Attach implements daemon.Placer.
func (p *placer) Attach(views *daemon.LeaderViews) {
	p.views = views
	views.Stores.Letters.Share(func(view string) control.Store {
		if holder := p.member.Roster().Duty(cluster.ViewDuty(view)).Node; holder != "" && holder != p.name {
			return nil
		}
		return views.Stores.Control // only the leader's successor takes a view from it, so its own fence is enough
	})
}

// Duty implements daemon.Placer.
func (p *placer) Duty(view string) daemon.Duty { return p.duties.of(view) }

// dutyLock returns the lock that is held while the duty of a view moves.
func dutyLock(view string) string { return "duty " + view }

func (p *placer) placement() map[string]string { return p.settings.get().stored.Target.Placement }

// Due implements daemon.Placer.
func (p *placer) Due(now daemon.Snapshot) (due []schedule.Step) {
	roster, needed := p.member.Roster(), map[string]bool{}
	for _, v := range now.Views() {
		name := v.Name
		needed[name] = true
		switch to := p.destination(v, roster); {
		case p.duties.of(name).Held():
			if to != "" && p.mayGive(v, roster, to) {
				due = append(due, p.giveStep(v, versionOf(v).key(), to))
			}
		case to == "" || !p.isWith(roster, name, to):
			due = append(due, schedule.Step{Name: "take view " + name, Locks: []string{dutyLock(name)}, Run: func(ctx context.Context) error {
				return p.take(ctx, name, to)
			}})
		}
	}
	for _, d := range roster.Duties {
		if name, ok := strings.CutPrefix(d.Name, cluster.ViewDuty("")); ok && d.Node != "" && !needed[name] {
			due = append(due, schedule.Step{Name: "free view " + name, Locks: []string{dutyLock(name)}, Background: true, Run: func(ctx context.Context) error {
				return p.free(ctx, name)
			}})
		}
	}
	return append(due, p.links.due(roster)...)
}

// candidate returns the preferred node of a view if nothing about the view is to change, or "".
func (p *placer) candidate(v daemon.PlacedView) string {
	to := p.placement()[v.Name]
	if to == "" || to == p.name || v.NeedsLeader() {
		return ""
	}
	return to
}

// destination returns the other node on which a view is to run, or "".
func (p *placer) destination(v daemon.PlacedView, roster cluster.Roster) string {
	to := p.candidate(v)
	other, found := roster.Node(to)
	if !found || !p.canHost(other) || time.Now().Before(p.lastMove(v.Name).pause) {
		return ""
	}
	link := p.links.of(other)
	if p.reach.misses(other, v.Sinks) && (p.duties.of(v.Name).Held() || time.Since(link.complete) >= p.timeout) {
		return ""
	}
	if report, ok := link.view(v); !link.works(p.timeout) || time.Since(link.ready) > unreadyLimit || ok && report.Refusal != "" {
		return ""
	}
	return to
}

// canHost reports whether a node can be sent assignments.
func (p *placer) canHost(other cluster.Node) bool {
	return p.isEligible(other) && other.Formats[formatViews] >= assignmentFormat
}

// isWith reports whether a node holds the duty of a view, or is about to take it. An earlier process of the node does not
// count, because the present one takes only a duty that the leader has released.
func (p *placer) isWith(roster cluster.Roster, view, node string) bool {
	d := roster.Duty(cluster.ViewDuty(view))
	_, held := roster.Holder(d.Name)
	return held && d.Node == node || d.Next == node && time.Since(p.lastMove(view).given) < 2*p.timeout
}

// mayGive reports whether a view that the leader runs can move to a node now.
func (p *placer) mayGive(v daemon.PlacedView, roster cluster.Roster, to string) bool {
	other, _ := roster.Node(to)
	report, _ := p.links.of(other).view(v)
	return other.Ready && report.Prepared && v.IsSteady()
}

// Moving implements daemon.Placer.
func (p *placer) Moving() bool {
	now, roster := p.views.Snapshot(), p.member.Roster()
	return slices.ContainsFunc(now.Views(), func(v daemon.PlacedView) bool {
		other, found := roster.Node(p.destination(v, roster))
		if !found || !other.Ready {
			return false
		}
		if p.duties.of(v.Name).Held() {
			return v.IsSteady()
		}
		report, _ := p.links.of(other).view(v)
		return len(report.Statuses) == 0
	})
}

// AwaitRollbacks implements daemon.Placer. It gives up on a node or a sink that does not answer, which must not prevent an
// apply.
func (p *placer) AwaitRollbacks(ctx context.Context) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, 2*differentLimit+p.timeout)
	defer cancel()
	mayHideOne := func(v daemon.PlacedView) bool {
		if to := p.placement()[v.Name]; to == "" || to == p.name || v.Wanted == nil {
			return false
		}
		if p.duties.of(v.Name).Held() {
			return v.IsOpening()
		}
		holder, held := p.member.Roster().Holder(cluster.ViewDuty(v.Name))
		if !held {
			return true
		}
		link := p.links.of(holder)
		report, _ := link.view(v)
		return link.asked.Before(began) || len(report.Statuses) == 0 || report.Returns
	}
	for ctx.Err() == nil && slices.ContainsFunc(p.views.Snapshot().Views(), mayHideOne) {
		_ = backoff.Sleep(ctx, instructEvery/10) // the loop ends with ctx
	}
}

func (p *placer) lastMove(view string) move {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.moves[view]
}

func (p *placer) setMove(view string, m move) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.moves[view] = m
}

// giveStep returns the step that stops the projectors of a view, which save their checkpoints, and releases its duty.
func (p *placer) giveStep(v daemon.PlacedView, key, to string) schedule.Step {
	locks := append(v.Locks(), dutyLock(v.Name))
	return schedule.Step{Name: "give view " + v.Name, Locks: locks, Run: func(ctx context.Context) error {
		d := p.duties.of(v.Name)
		p.retain(v, 0) // until the node reports what it needs
		var statuses []projectors.Status
		for _, r := range v.Projectors {
			statuses = append(statuses, r.Status())
		}
		d.statuses.Store(&statuses)
		d.leaving.Store(true)
		p.views.DutyChanged(v.Name)
		if err := v.AwaitStop(ctx); err != nil {
			return err
		}
		p.setMove(v.Name, move{to: to, key: key, given: time.Now()})
		p.releaseLease(d.lease.Load(), to)
		p.views.Steps.EndPause(instructName(to))
		p.log.Info("view moves to its preferred node", "view", v.Name, "to", to)
		return nil
	}}
}

// retain makes the journal keep what the stopped projectors of a view need.
func (p *placer) retain(v daemon.PlacedView, after event.Offset) {
	for _, r := range v.Projectors {
		p.views.Stores.Journal.Retain(r.Name(), after)
	}
}

// take takes the duty of a view. destination is the other node on which the view is to run, or "".
func (p *placer) take(ctx context.Context, view, destination string) error {
	v, m := p.views.Snapshot().View(view), p.lastMove(view)
	if !m.given.IsZero() && m.to == destination && m.key == versionOf(v).key() {
		m.pause = time.Now().Add(returnPause)
		p.log.Warn("view runs on the leader for a while: its preferred node has not kept it", "view", view, "for", returnPause)
	}
	p.setMove(view, move{pause: m.pause})
	lease, err := p.campaign(ctx, cluster.ViewDuty(view))
	if err != nil {
		return err
	}
	p.evictor.cutOff(ctx, p.member.Roster(), sinks.Postgres, cluster.AllSessions)
	p.links.mu.Lock() // a late report must not retain the journal for a projector that runs here
	held := p.duties.hold(p.duties.of(view), lease)
	p.links.mu.Unlock()
	if !held {
		p.releaseLease(lease, "")
		return schedule.ErrStopping
	}
	p.views.DutyChanged(view)
	return nil
}

// campaign takes the duty of a view. A live holder has the cluster's timeout to release it, and is then replaced.
func (p *placer) campaign(ctx context.Context, duty string) (*cluster.Lease, error) {
	ctx, cancel := context.WithCancel(ctx)
	var forcing sync.WaitGroup
	defer forcing.Wait()
	defer cancel()
	forcing.Go(func() {
		for backoff.Sleep(ctx, p.timeout) == nil {
			roster := p.member.Roster()
			holder, ok := roster.Holder(duty)
			if !ok || !holder.Alive || holder.Name == p.name || p.lease.Confirm(ctx) != nil {
				continue
			}
			p.log.Warn("node has not released a duty, taking it", "duty", duty, "holder", holder.Name)
			seen := roster.Duty(duty)
			err := errors.Join(p.evictor.node(ctx, holder), p.backend.Swap(ctx, seen, cluster.Duty{Name: duty, Term: seen.Term + 1, Next: p.name}))
			if err != nil && ctx.Err() == nil {
				p.log.Warn("duty not taken, trying again", "duty", duty, "error", err)
			}
		}
	})
	return p.member.Campaign(ctx, duty, cluster.Claim{Allowed: func(cluster.Roster) bool { return !isLost(p.lease) }})
}

// free releases the duty of a view that no longer exists.
func (p *placer) free(ctx context.Context, view string) error {
	d := p.duties.of(view)
	if !d.Held() {
		if err := p.take(ctx, view, ""); err != nil {
			return err
		}
	}
	p.releaseLease(d.lease.Load(), "")
	return nil
}

// OtherVersion implements daemon.Placer.
func (p *placer) OtherVersion() (_ cluster.Node, found bool) {
	for _, other := range p.member.Roster().Nodes {
		if other.Alive && other.Version != p.member.Self().Version {
			return other, true
		}
	}
	return cluster.Node{}, false
}

// DescribeMoves implements daemon.Placer.
func (p *placer) DescribeMoves(next map[string]string) (lines []string) {
	now, roster := p.placement(), p.member.Roster()
	for _, view := range slices.Sorted(maps.Keys(next)) {
		if other, _ := roster.Node(next[view]); !other.Alive {
			lines = append(lines, fmt.Sprintf("view %s runs on the leader while its node %s is not running", view, next[view]))
		} else if now[view] != next[view] {
			lines = append(lines, fmt.Sprintf("view %s moves to node %s", view, next[view]))
		}
	}
	for _, view := range slices.Sorted(maps.Keys(now)) {
		if next[view] == "" {
			lines = append(lines, fmt.Sprintf("view %s no longer runs on node %s", view, now[view]))
		}
	}
	return lines
}
