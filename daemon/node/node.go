package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/front"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// nodeParts are the parts that a node of a cluster has in both of its roles.
type nodeParts struct {
	name    string
	version string          // of the program
	timeout time.Duration   // cluster.timeout
	process context.Context // ends when the node is asked to stop
	log     *slog.Logger

	engine   *daemon.Process
	backend  cluster.Backend
	member   *cluster.Member
	front    *front.Front
	settings *nodeSettings
	reach    *reach
	peers    *peers
	evictor  *evictor
	erasures *nodeErasures // nil without a privacy section

	sinkReader atomic.Pointer[sinkReader] // nil if none is open
	started    atomic.Bool                // a reader has tried all views once
}

// node is a daemon in a cluster. It is a follower until it holds the duty cluster.Source, and then the leader until it
// loses or releases that. Each role opens its own stores.
type node struct {
	*nodeParts
	adopt   bool           // daemon.Options.Adopt, until the node has led
	closers []func() error // in order of opening

	following   atomic.Pointer[follower]   // nil unless it follows
	leading     atomic.Pointer[leadership] // nil unless it leads
	needs       atomic.Uint64              // the offset after which the mirror last needed the journal
	stalls      int                        // how often it has stepped down for lack of progress, in a row
	sameAddress atomic.Pointer[[]string]   // instances of other nodes that had its address when it joined; nil before that
	comeback    comeback
	notBefore   time.Time // until then it leaves the duty of the leader to others
}

// leaveTimeout limits each last write of a node that stops.
const leaveTimeout = 2 * time.Second

// Serve is daemon.Serve for a configuration that has a cluster section.
func Serve(ctx context.Context, cfg *config.Config, log *slog.Logger, o daemon.Options) (err error) {
	cfg = daemon.WithTexts(cfg)
	n := &node{nodeParts: &nodeParts{name: cfg.Cluster.Node, version: o.Version, timeout: cfg.Cluster.Timeout.D(), process: ctx, log: log}, adopt: o.Adopt}
	if n.engine, err = daemon.NewProcess(cfg, func() *config.Config { return n.settings.get().cfg }, log, o); err != nil {
		return err
	}
	defer func() {
		for _, closer := range slices.Backward(n.closers) {
			err = errors.Join(err, closer())
		}
	}()
	if err := n.open(ctx, cfg); err != nil {
		if n.leave(); ctx.Err() != nil {
			log.Info("stopped while starting")
			return nil
		}
		return err
	}
	// The parts outlive ctx, so that the leader can hand over its duties.
	life, end := context.WithCancelCause(context.WithoutCancel(ctx))
	var parts sync.WaitGroup
	defer parts.Wait()
	defer end(daemon.ErrStop)
	defer func() { err = errors.Join(err, n.front.Close()) }()
	defer n.leave()
	roles, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	defer context.AfterFunc(roles, n.front.Drain)()
	exitAtCopy := func(ctx context.Context) error { return stores.ExitAtStateCopy(ctx, cfg, n.backend) }
	for _, run := range []func(context.Context) error{n.member.Run, n.reach.run, n.maintain, n.watchFront, n.awaitSource, exitAtCopy} {
		parts.Go(func() {
			if err := run(life); life.Err() == nil {
				fail(err)
			}
		})
	}
	err = n.alternate(roles)
	if cause := context.Cause(roles); ctx.Err() == nil && !errors.Is(err, cause) {
		return errors.Join(cause, err) // the stop may fail for the same reason, and must not hide it
	}
	return err
}

// open opens the parts. It listens on the API's port first, so a second daemon with the same files does not join.
func (n *node) open(ctx context.Context, cfg *config.Config) (err error) {
	if n.settings, err = newNodeSettings(cfg, n.engine.Access(), n.log); err != nil {
		return diag.BadInput(err)
	}
	n.onClose(n.settings.access.close)
	n.settings.replacing = n.adopt
	entrance, err := httpapi.Enter(ctx, n.engine.APIConfig(cfg), n.log)
	if err != nil {
		return err
	}
	if err := n.join(ctx, cfg); err != nil {
		return errors.Join(err, entrance.Close())
	}
	api := n.engine.APIConfig(cfg)
	if api.Listener, err = entrance.Leave(); err != nil {
		return err
	}
	n.front, err = front.Listen(context.WithoutCancel(ctx), api, front.Options{
		Member: n.member, CAFile: cfg.Path(cfg.Cluster.CAFile), StepDown: n.stepDown, Refusing: n.settings.access.differs,
		Digest: func() string { return n.settings.get().sum }, Starting: n.isStarting,
	}, n.log)
	if err != nil {
		return err
	}
	n.peers = &peers{member: n.member, client: n.front.Client()}
	n.handlePeers()
	return nil
}

// join opens the shared state, reads the stored configuration, and sends the first heartbeat.
func (n *node) join(ctx context.Context, cfg *config.Config) (err error) {
	if n.backend, err = stores.OpenBackend(ctx, cfg, n.log); err != nil {
		return err
	}
	n.onClose(n.backend.Close)
	if n.settings.store, err = n.backend.Control(ctx, cluster.ReadOnly); err != nil {
		return err
	}
	n.onClose(n.settings.store.Close)
	if err := n.settings.refresh(ctx); err != nil {
		return err
	}
	n.reach = &reach{settings: n.settings, log: n.log}
	if err := n.reach.open(); err != nil {
		return errors.Join(diag.BadInput(err), n.reach.sinks.Close())
	}
	n.onClose(n.reach.sinks.Close)
	n.evictor = &evictor{settings: n.settings, reach: n.reach, log: n.log}
	if err := n.recognizeSource(ctx, recognizeAtStart); err != nil {
		return err
	}
	n.erasures = newNodeErasures(cfg, func() cluster.Roster {
		if n.member == nil {
			return cluster.Roster{}
		}
		return n.member.Roster()
	}, n.log)
	n.member, err = cluster.Join(ctx, n.backend, cluster.Config{
		Node: n.name, Address: cfg.Cluster.Address, Version: n.version, Timeout: n.timeout, Report: n.report, Evict: n.evictor.node,
	}, n.log)
	if err != nil {
		return err
	}
	n.sameAddress.Store(new(sharingAddress(n.member.Roster(), n.name, cfg.Cluster.Address)))
	return nil
}

func (n *node) onClose(f func() error) { n.closers = append(n.closers, f) }

// leave sends the last heartbeat of a node that has joined.
func (n *node) leave() {
	if n.member == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	if err := n.member.Leave(ctx); err != nil {
		n.log.Warn("last heartbeat not sent; the other nodes notice the stop after cluster.timeout", "error", err)
	}
}

// report completes a heartbeat.
func (n *node) report(beat *cluster.Node) {
	now := n.settings.get()
	beat.Digest, beat.Formats, beat.Unreachable = now.digest.Sum(), nodeFormats, n.reach.unreachable()
	beat.Ready, beat.Waiting = false, "it is changing its role"
	if f := n.following.Load(); f != nil {
		beat.Ready, beat.Waiting = f.readiness()
		if why := n.mistake(); why != "" {
			beat.Ready, beat.Waiting = false, why
		}
		if needs, ok := f.needs(); ok {
			n.needs.Store(uint64(needs))
		}
	} else if l := n.leading.Load(); l != nil && l.feed.Load() != nil {
		beat.Ready, beat.Waiting = true, ""
		n.needs.Store(l.needs.Load())
	}
	if err := now.mismatch(); err != nil {
		beat.Ready, beat.Waiting = false, err.Error()
	}
	beat.Needs = event.Offset(n.needs.Load())
	n.erasures.report(beat)
}

// alternate runs the roles until ctx ends or a person must act.
func (n *node) alternate(ctx context.Context) error {
	n.comeback = newComeback()
	for {
		lease, err := n.follow(ctx, n.notBefore)
		if lease == nil {
			return err
		}
		switch err := n.lead(ctx, lease); {
		case needsPerson(err):
			return err
		case ctx.Err() != nil:
			if err != nil {
				n.log.Warn("leader stopped with an error", "error", err)
			}
			n.logStop()
			return nil
		case err != nil:
			n.log.Warn("no longer the leader", "why", err)
		}
	}
}

// logStop logs that the node has stopped. The last one names what the source keeps.
func (n *node) logStop() {
	if slices.ContainsFunc(n.member.Roster().Nodes, func(other cluster.Node) bool { return other.Alive && other.Name != n.name }) {
		n.log.Info("stopped")
		return
	}
	daemon.LogLastStop(n.settings.get().cfg, n.log)
}

// needsPerson reports whether the error of a role ends the node. After any other, a new role may succeed.
func needsPerson(err error) bool {
	if errors.Is(err, shared.ErrOtherSettings) {
		return false
	}
	_, bad := errors.AsType[*diag.InputError](err)
	_, newer := errors.AsType[*shared.FormatError](err)
	return bad || newer || slices.ContainsFunc([]error{
		daemon.ErrStuck, stores.ErrDisk, stores.ErrWaits, journal.ErrNewer, journal.ErrCorrupt, control.ErrDamaged, mirror.ErrDamaged,
		ingest.ErrJournalBehind, cluster.ErrUnreadableLoads,
	}, func(fatal error) bool { return errors.Is(err, fatal) })
}

// maintain keeps the settings and the reader of the sinks up to date until ctx ends.
func (n *node) maintain(ctx context.Context) error {
	reader := nodeReader{nodeParts: n.nodeParts}
	defer reader.close()
	failed := ""
	for {
		err := errors.Join(n.reach.open(), reader.update(ctx))
		if backoff.Sleep(ctx, storedEvery) != nil {
			return context.Cause(ctx)
		}
		limited, cancel := context.WithTimeout(ctx, n.timeout)
		if reading := n.settings.refresh(limited); limited.Err() == nil { // the member reports an outage
			err = errors.Join(err, reading)
		}
		cancel()
		if n.settings.get().leading && n.member.Reachable() { // only its own apply changes what is stored
			n.settings.access.confirm(time.Now())
		}
		if _, newer := errors.AsType[*shared.FormatError](err); newer {
			return err
		}
		if text := fmt.Sprint(err); text != failed {
			if failed = text; err != nil {
				n.log.Warn("settings of the node not updated", "error", err)
			}
		}
	}
}

// watchFront returns when the API cannot listen.
func (n *node) watchFront(ctx context.Context) error {
	select {
	case err := <-n.front.Failed():
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
