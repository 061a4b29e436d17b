package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/front"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/store/cluster"
)

// leadership is the time in which a node holds the duty cluster.Source. It is safe for concurrent use.
type leadership struct {
	*nodeParts
	lease  *cluster.Lease
	placer *placer
	end    context.CancelCauseFunc // makes the leader resign

	stallLimit time.Duration
	needs      atomic.Uint64                   // the offset after which the mirror needs the journal
	feed       atomic.Pointer[capture.Capture] // nil unless the daemon runs
	released   sync.Once
}

// handOver is the cause with which a leader passes its duties to another node.
type handOver struct {
	to, why string
	planned bool // the leader works well, so it finishes its round and saves its checkpoints
	stalled bool
}

func (h *handOver) Error() string { return fmt.Sprintf("handing over to %s: %s", h.to, h.why) }

// errReplaced is the cause with which a leader stops that has lost its duty.
var errReplaced = fmt.Errorf("this node has lost the duty of the leader: %w", cluster.ErrFenced)

// lead runs the deployment until ctx ends, the lease is lost, the leader steps down, or a part fails. It always releases
// the lease.
func (n *node) lead(ctx context.Context, lease *cluster.Lease) error {
	role, end := context.WithCancelCause(ctx)
	l := &leadership{nodeParts: n.nodeParts, lease: lease, placer: newPlacer(n.nodeParts, lease), end: end, stallLimit: stallLimit << n.stalls}
	n.settings.update(func(next *settingsState) { next.leading, next.adopt = true, time.Time{} })
	n.leading.Store(l)
	began := time.Now()
	var watching sync.WaitGroup
	watching.Go(func() { l.watchLease(role) })
	watching.Go(func() { l.evictor.cutOff(role, l.member.Roster(), cluster.Source, cluster.AllSessions) })

	err := n.runLeader(role, l)
	l.endWith(cmp.Or(err, daemon.ErrStop))
	cause := context.Cause(role)
	watching.Wait()
	l.Release(l.nextLeader(cause))
	n.leading.Store(nil)
	n.settings.update(func(next *settingsState) { next.leading, next.hashed = false, time.Time{} })
	n.notBefore = time.Now().Add(n.comeback.after(time.Since(began), cause))
	if time.Since(began) > stallsForgotten {
		n.stalls = 0
	}
	if h, ok := errors.AsType[*handOver](cause); ok && h.stalled {
		n.stalls = min(n.stalls+1, maxStalls)
	}
	if errors.Is(cause, errReplaced) && !errors.Is(err, daemon.ErrStuck) && !errors.Is(err, stores.ErrDisk) {
		return cause // other errors follow from it
	}
	return err
}

// runLeader opens, runs and closes the deployment.
func (n *node) runLeader(ctx context.Context, l *leadership) error {
	began := time.Now()
	cfg := n.settings.get().cfg
	n.log.Info("taking over as the leader", "term", l.lease.Duty().Term)
	n.front.Report("it is taking over as the leader")
	d, err := n.engine.OpenLeader(ctx, cfg, &daemon.Cluster{
		Backend: n.backend, Lease: l.lease, Roster: n.member.Roster, Front: n.front,
		Role: l, Settings: l, Peers: l, Placer: l.placer, Erasures: n.erasures.lead,
	}, n.adopt, n.evictor.enabled.Load())
	_, mismatch := errors.AsType[identity.Findings](err) // it names its own remedy
	switch {
	case err == nil:
	case ctx.Err() != nil && !errors.Is(err, stores.ErrWaits) && !errors.Is(err, stores.ErrDisk):
		return nil
	case needsPerson(err) && !mismatch && !n.adopt && n.settings.get().stored.Target != nil:
		return fmt.Errorf("%w\nThe cluster uses its stored tables and views. If they are the cause, correct the files and run: lanternist run --adopt",
			stores.ExplainDamage(cfg, err))
	default:
		return stores.ExplainDamage(cfg, err)
	}
	n.adopt = false
	return d.Lead(ctx, func() {
		n.log.Info("leading", "term", l.lease.Duty().Term, "took", time.Since(began).Round(time.Millisecond))
	})
}

// endWith ends the role before its lease is released, unless it has ended. A failure of a leader that was replaced
// follows from that, and must not end the node.
func (l *leadership) endWith(cause error) {
	if needsPerson(cause) {
		ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
		defer cancel()
		if l.member.Refresh(ctx) == nil && isLost(l.lease) {
			cause = errReplaced
		}
	}
	l.end(cause)
}

// watchLease ends the role when the lease is lost.
func (l *leadership) watchLease(ctx context.Context) {
	select {
	case <-l.lease.Lost():
		l.end(errReplaced)
	case <-ctx.Done():
	}
}

// Begin implements daemon.Role.
func (l *leadership) Begin(ctx context.Context, api *httpapi.Server, source *capture.Capture) (wait func()) {
	l.feed.Store(source)
	l.needs.Store(uint64(l.placer.views.Stores.Mirror.DurableOffset()))
	l.front.SetLocal(api, front.Leader)
	var watching sync.WaitGroup
	watching.Go(func() { (&leaderWatch{leadership: l, views: l.placer.views, source: source}).run(ctx) })
	return func() {
		l.withdraw()
		watching.Wait()
	}
}

// withdraw makes the front hold new requests for the next leader.
func (l *leadership) withdraw() {
	l.feed.Store(nil)
	l.front.SetLocal(nil, front.Follower)
}

// Resign implements daemon.Role.
func (l *leadership) Resign(cause error) (next string, planned bool) {
	l.withdraw()
	l.endWith(cause)
	h, handing := errors.AsType[*handOver](cause)
	return l.nextLeader(cause), handing && h.planned || l.isStopping(cause)
}

// isStopping reports whether a cause is that of a node which was asked to stop.
func (l *leadership) isStopping(cause error) bool {
	return l.process.Err() != nil && errors.Is(cause, context.Cause(l.process))
}

// nextLeader returns the node that is asked to take over, or "".
func (l *leadership) nextLeader(cause error) string {
	if h, ok := errors.AsType[*handOver](cause); ok {
		return h.to
	}
	if errors.Is(cause, capture.ErrResumable) {
		return l.name
	}
	return l.successor(l.member.Roster(), nil)
}

// Release implements daemon.Role.
func (l *leadership) Release(next string) {
	l.released.Do(func() {
		var views sync.WaitGroup
		for _, lease := range l.placer.duties.close() {
			views.Go(func() { l.releaseLease(lease, "") })
		}
		views.Wait()
		l.releaseLease(l.lease, next)
	})
}

// releaseLease releases a lease, which may be lost already.
func (n *nodeParts) releaseLease(lease *cluster.Lease, next string) {
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	name := lease.Duty().Name
	if err := lease.Release(ctx, next); err != nil && !errors.Is(err, cluster.ErrFenced) {
		n.log.Warn("duty not released", "duty", name, "error", err)
	}
}
