package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/resources"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

// follower is the role of a node that does not lead. Its mirror follows the journal, so that it can take over at once.
// After an error it opens its stores again. It is safe for concurrent use.
type follower struct {
	*nodeParts

	problem atomic.Pointer[string]  // why it is not open
	open    atomic.Pointer[standby] // nil unless it is open
}

// standby has the open parts of a follower.
type standby struct {
	*stores.Stores
	capture *capture.Follower
	local   *daemon.FollowerViews
	indexes *standbyIndexes
	views   *viewHost
}

// errSettingsChanged makes a follower open its stores again.
var errSettingsChanged = errors.New("the settings have changed")

// follow runs the follower until the node holds the leader's duty. It returns no lease if ctx has ended, or a person
// must act.
func (n *node) follow(ctx context.Context, notBefore time.Time) (*cluster.Lease, error) {
	f := &follower{nodeParts: n.nodeParts}
	f.wait("it opens its stores")
	n.following.Store(f)
	defer n.following.Store(nil)
	role, end := context.WithCancel(ctx)
	var running sync.WaitGroup
	var failure error
	running.Go(func() {
		defer end()
		failure = f.run(role)
	})
	running.Go(func() {
		// A signal waits for a leader, which may be this node.
		for !n.hasLeader() && backoff.Sleep(role, watchEvery) == nil {
		}
		n.engine.ServeHangUps(role, n.hangUp)
	})
	lease, err := n.campaign(role, notBefore)
	if role.Err() != nil {
		err = nil
	}
	end()
	running.Wait()
	if err = errors.Join(err, failure); lease != nil && (err != nil || ctx.Err() != nil) {
		n.releaseLease(lease, "")
		lease = nil
	}
	if lease == nil && err == nil {
		n.logStop()
	}
	return lease, err
}

// hasLeader reports whether another node leads.
func (n *nodeParts) hasLeader() bool { return n.leaderAddress() != "" }

// leaderAddress returns the URL of the other node that leads, or "".
func (n *nodeParts) leaderAddress() string {
	if leader, ok := n.member.Roster().Holder(cluster.Source); ok && leader.Alive && leader.Name != n.name {
		return leader.Address
	}
	return ""
}

// run follows until ctx ends. It returns only errors that need a person.
func (f *follower) run(ctx context.Context) error {
	waits := backoff.New(backoff.Config{Min: 200 * time.Millisecond, Max: 5 * time.Second})
	for {
		began, mismatch := time.Now(), f.settings.get().mismatch()
		err := f.runOnce(ctx)
		switch {
		case errors.Is(err, daemon.ErrStuck), errors.Is(err, stores.ErrDisk):
			return err
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the end of the role has caused the error
		case needsPerson(err) && mismatch == nil:
			return stores.ExplainDamage(f.settings.get().cfg, err)
		case errors.Is(err, errSettingsChanged), errors.Is(err, capture.ErrReopen):
			f.log.Info("follower opens its stores again", "why", err)
		case err.Error() != *f.problem.Load():
			f.log.Warn("follower stopped, opening it again", "error", err)
		}
		if f.wait(err.Error()); time.Since(began) > time.Minute {
			waits.Reset()
		}
		if waits.Wait(ctx) != nil {
			return nil //nolint:nilerr // the role has ended
		}
	}
}

// wait records why the follower is not open.
func (f *follower) wait(why string) {
	f.problem.Store(&why)
	f.front.Report(why)
}

// sectionExclusions is the section of the digest that has the excluded columns.
const sectionExclusions = "source.exclude_columns"

// awaitSettings returns the settings once the node would not load excluded columns.
func (f *follower) awaitSettings(ctx context.Context) (*settingsState, error) {
	for {
		if now := f.settings.get(); now.stored.Digest == nil || now.opened[sectionExclusions] == now.stored.Digest[sectionExclusions] {
			return now, nil
		}
		f.wait(sectionExclusions + " differs from the cluster's")
		if backoff.Sleep(ctx, watchEvery) != nil {
			return nil, context.Cause(ctx)
		}
	}
}

// runOnce opens the stores, and follows until ctx ends or a part fails.
func (f *follower) runOnce(ctx context.Context) error {
	now, err := f.awaitSettings(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	disks := stores.NewDisks(now.cfg, f.log)
	f.front.Disks().Set(disks.Waiting)
	done := make(chan error, 1)
	go func() { done <- f.openAndRun(ctx, now.cfg, disks) }()
	for tick := time.Tick(watchEvery); ; {
		select {
		case err := <-done:
			if cause := context.Cause(ctx); errors.Is(cause, errSettingsChanged) {
				return cause
			}
			return err
		case <-tick:
		}
		if err := disks.Lost(); err != nil {
			return err // a goroutine may wait for the disk for ever
		}
		if affectsFollower(now.opened, f.settings.get().opened) {
			cancel(errSettingsChanged)
		}
		if ctx.Err() != nil {
			if err := disks.Stuck(); err != nil {
				return fmt.Errorf("follower %w: %w", daemon.ErrStuck, err)
			}
		}
	}
}

func (f *follower) openAndRun(ctx context.Context, cfg *config.Config, disks stores.Disks) (err error) {
	s := &standby{}
	types, err := events.LoadContracts(cfg)
	if err != nil {
		return err
	}
	declared, err := events.DeclaredFolds(cfg, types, nil)
	if err != nil {
		return err
	}
	s.Stores, err = stores.Open(ctx, cfg, stores.Options{
		Parts: stores.Keys | stores.Log | stores.Mirror | stores.Letters | stores.Sinks, Create: true, Disks: disks, Log: f.log,
		Backend: f.backend, Fence: cluster.ReadOnly, LockWait: stores.DaemonLockWait,
	})
	if errors.Is(err, control.ErrLocked) {
		err = diag.BadInput(err)
	}
	if err != nil {
		return err
	}
	defer func() {
		if closing := s.Close(); closing != nil {
			f.log.Warn("stores of the follower not closed", "error", closing)
		}
	}()
	if f.settings.get().stored.Target == nil {
		f.wait("no leader has started yet")
	}
	s.indexes, s.views = &standbyIndexes{standby: s, settings: f.settings}, newViewHost(f.nodeParts, s)
	s.local = f.engine.NewFollowerViews(cfg, s.Stores, func(view string) daemon.Duty { return s.views.duties.of(view) })
	s.capture, err = capture.OpenFollower(ctx, cfg, s.Stores, capture.FollowOptions{
		Leader: f.leaderAddress, Client: f.peers.client, Folds: func() []*envelopes.Fold { return declared }, OnDefinition: s.views.onDefinition,
	}, f.log)
	if err != nil {
		return err
	}
	tidy := func(ctx context.Context) error { return s.local.TidyVectors(ctx, f.settings.deploys) }
	erase, err := f.erasures.openFollower(ctx, s.local.PersonalData())
	if err != nil {
		return err
	}
	f.open.Store(s)
	defer f.open.Store(nil)
	f.log.Info("following", "leader", f.member.Roster().Duty(cluster.Source).Node)
	g, ctx := errgroup.WithContext(ctx)
	for _, run := range []func(context.Context) error{s.capture.Run, s.indexes.run, s.views.run, f.unblockLoads, erase, tidy, s.Mirror.RunSummaries, resources.KeepMemory} {
		g.Go(func() error { return run(ctx) })
	}
	return g.Wait()
}

// unblockLoads runs until ctx ends. While this node is not ready, it terminates the open writes of nodes that cannot reach
// the Postgres sink. If the sink shares the source's server, the snapshot for a table's load would wait for them.
func (f *follower) unblockLoads(ctx context.Context) error {
	return backoff.Every(ctx, f.timeout, func() error {
		if ready, _ := f.readiness(); !ready {
			f.evictor.cutOff(ctx, f.member.Roster(), sinks.Postgres, cluster.StalledWriters)
		}
		return nil
	})
}

// readiness reports whether the node can lead without loading or indexing anything, and otherwise why not.
func (f *follower) readiness() (ready bool, why string) {
	s := f.open.Load()
	if s == nil {
		return false, cmp.Or(disk.Reason(f.front.Disks().Waiting()), *f.problem.Load())
	}
	if ready, why := s.capture.Readiness(); !ready {
		return false, why
	}
	why = s.indexes.missing()
	return why == "", why
}

// needs returns the offset after which the node needs the journal. It reports false if the follower is not open.
func (f *follower) needs() (event.Offset, bool) {
	if s := f.open.Load(); s != nil {
		return s.capture.Needs(), true
	}
	return 0, false
}
