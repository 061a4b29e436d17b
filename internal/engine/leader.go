package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/identity"
	"github.com/lanternist/lanternist/internal/cluster"
	"github.com/lanternist/lanternist/internal/cluster/front"
	"github.com/lanternist/lanternist/internal/engine/capture"
	"github.com/lanternist/lanternist/internal/engine/stores"
)

// drainLimit is how long a leader that hands over lets its projectors apply what is in the journal.
const drainLimit = 500 * time.Millisecond

// leadership is the time in which a node holds the duty cluster.Source. It is safe for concurrent use.
type leadership struct {
	*nodeParts
	lease  *cluster.Lease
	duties viewDuties
	placer *placer                 // set while the deployment is opened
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
	l := &leadership{nodeParts: n.nodeParts, lease: lease, end: end, stallLimit: stallLimit << n.stalls}
	n.settings.update(func(next *settingsState) { next.leading, next.adopt = true, time.Time{} })
	n.leading.Store(l)
	began := time.Now()
	var watching sync.WaitGroup
	watching.Go(func() { l.watchLease(role) })
	watching.Go(func() { l.evictor.cutOff(role, l.member.Roster(), cluster.Source) })

	err := n.runLeader(role, l)
	l.endWith(cmp.Or(err, ErrStop))
	cause := context.Cause(role)
	watching.Wait()
	l.release(l.nextLeader(cause))
	n.leading.Store(nil)
	n.settings.update(func(next *settingsState) { next.leading, next.hashed = false, time.Time{} })
	n.notBefore = time.Now().Add(n.comeback.after(time.Since(began), cause))
	if time.Since(began) > stallsForgotten {
		n.stalls = 0
	}
	if h, ok := errors.AsType[*handOver](cause); ok && h.stalled {
		n.stalls = min(n.stalls+1, maxStalls)
	}
	if errors.Is(cause, errReplaced) && !errors.Is(err, errStuck) && !errors.Is(err, stores.ErrDisk) {
		return cause // other errors follow from it
	}
	return err
}

// runLeader opens, runs and closes the deployment.
func (n *node) runLeader(ctx context.Context, l *leadership) error {
	began := time.Now()
	cfg, o := n.settings.get().cfg, n.options
	o.leader, o.again = l, n.evictor.enabled.Load()
	n.log.Info("taking over as the leader", "term", l.lease.Duty().Term)
	n.front.Report("it is taking over as the leader")
	starting := cdc.WithWaitReport(ctx, func(reason string) {
		if n.front.Report(reason); reason != "" {
			n.log.Warn("the replication slot is not created yet", "why", reason)
		}
	})
	disks := stores.NewDisks(cfg, n.log)
	n.front.Disks().Set(disks.Waiting)
	d, err := openUnlessStuck(starting, cfg, n.log, disks, o)
	_, mismatch := errors.AsType[identity.Findings](err) // it names its own remedy
	switch {
	case err == nil:
	case ctx.Err() != nil && !errors.Is(err, stores.ErrWaits) && !errors.Is(err, stores.ErrDisk):
		return nil
	case needsPerson(err) && !mismatch && !o.Adopt && n.settings.get().stored.Target != nil:
		return fmt.Errorf("%w\nThe cluster uses its stored tables and views. If they are the cause, correct the files and run: lanternist run --adopt",
			stores.ExplainDamage(cfg, err))
	default:
		return stores.ExplainDamage(cfg, err)
	}
	n.options.Adopt = false
	l.useShared(d.cfg, d.shared)
	daemon, err := newDaemon(d)
	if err != nil {
		return errors.Join(err, d.Close())
	}
	n.log.Info("leading", "term", l.lease.Duty().Term, "took", time.Since(began).Round(time.Millisecond))
	return d.runAndClose(ctx, daemon)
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

// attach connects a deployment that is being opened with the cluster.
func (l *leadership) attach(d *Deployment) {
	d.host.leader, d.host.erasures, d.host.Lease, d.host.Confirm = l, l.erasures, l.lease, l.lease.Confirm
	d.Letters.Share(func(view string) control.Store {
		if holder := l.member.Roster().Duty(cluster.ViewDuty(view)).Node; holder != "" && holder != l.name {
			return nil
		}
		return d.Control // only the leader's successor takes a view from it, so its own fence is enough
	})
	l.placer = newPlacer(l, d.reconciler)
	d.reconciler.placer, d.reconciler.runners.duties = l.placer, &l.duties
}

// begin lets the front use a daemon that has started, and watches it until ctx ends. wait waits for that.
func (l *leadership) begin(ctx context.Context, n *Daemon) (wait func()) {
	l.feed.Store(n.capture)
	l.needs.Store(uint64(n.stores.Mirror.DurableOffset()))
	l.front.SetLocal(n.api, front.Leader)
	var watching sync.WaitGroup
	watching.Go(func() { (&leaderWatch{leadership: l, daemon: n}).run(ctx) })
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

// resign stops the stages of the daemon and releases the duties. Only a planned stop first finishes its work, and at most
// for the cluster's timeout. The fences refuse what is written after the release.
func (l *leadership) resign(n *Daemon, cause error, ingesting, projecting, api *stage) error {
	l.withdraw()
	l.endWith(cause)
	next := l.nextLeader(cause)
	h, handing := errors.AsType[*handOver](cause)
	planned := (handing && h.planned || l.isStopping(cause) || errors.Is(cause, errReopen)) && len(n.disks.Waiting()) == 0
	if !planned {
		ingesting.cancel(ErrStop)
		projecting.cancel(ErrStop)
		l.release(next)
	}
	defer time.AfterFunc(l.timeout, func() { l.release(next) }).Stop()
	err := n.stopped("receiving", ingesting, stopIngest)
	if planned {
		if next == "" {
			n.source.RecordStop()
		}
		n.drain(drainLimit)
	}
	n.api.Drain()
	err = errors.Join(err, n.stopped("projectors", projecting, stopProjectors))
	if planned {
		n.saveConsumers()
	}
	l.release(next)
	return errors.Join(err, n.stopped("api", api, stopHTTP))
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

// release releases the duties of the views, and then that of the leader. Later calls wait for the first.
func (l *leadership) release(next string) {
	l.released.Do(func() {
		var views sync.WaitGroup
		for _, lease := range l.duties.close() {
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
