package capture

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/journal"
)

// ErrReopen ends a Follower that cannot continue with the open journal or mirror, or whose Lineage has changed. The
// caller closes the stores, and opens them and a Follower again.
var ErrReopen = errors.New("follower must be opened again")

// FollowOptions connect a Follower with the rest of its node.
type FollowOptions struct {
	// Leader returns the base URL of the leader's API, or "" if no other node is the leader. It makes no request.
	Leader func() string
	// Client sends the requests of the feed.
	Client *http.Client
	// Folds returns the declared folds. It is called often, and may be nil.
	Folds func() []*envelopes.Fold
	// OnDefinition is called with each new definition of a table, before a row of it is in the mirror. It may be nil.
	OnDefinition func(*row.Schema)
}

// Follower keeps the mirror of a node equal to the leader's. It applies the journal, and loads the tables that the
// leader has loaded; see cluster.LoadKeeper. It writes only to the mirror. In the source it creates only temporary slots.
// Its methods are safe for concurrent use.
type Follower struct {
	cfg      *config.Config
	log      *slog.Logger
	stores   *stores.Stores
	options  FollowOptions
	identity *identity.Record // as it was at the opening
	rewind   identity.Rewind  // as it was at the opening
	mirrorID string
	opened   uint64 // sequence of the journal's last batch at the opening
	feed     *cluster.FeedClient
	copier   *copier

	leader   atomic.Pointer[leaderState]
	accepted atomic.Uint64             // the load number that the mirror agrees with; 0 before the first
	behind   atomic.Pointer[time.Time] // since when known batches are not applied; nil if all are

	// Only the goroutine of follow uses these.
	checked   time.Time // when the shared state was last read in full
	unsettled bool      // the copier does not know the last leaderState
}

// OpenFollower opens the journal of stores that have the log and the mirror. It waits until a leader has started once.
// It replaces a mirror that cannot continue with the journal, so Stores.Mirror may be used only afterwards.
func OpenFollower(ctx context.Context, cfg *config.Config, open *stores.Stores, o FollowOptions, log *slog.Logger) (*Follower, error) {
	if o.Folds == nil {
		o.Folds = func() []*envelopes.Fold { return nil }
	}
	f := &Follower{cfg: cfg, log: log, stores: open, options: o, feed: cluster.NewFeedClient(o.Leader, o.Client, log)}
	if err := f.awaitLeader(ctx); err != nil {
		return nil, err
	}
	if err := f.openJournal(ctx); err != nil {
		return nil, err
	}
	f.copier = &copier{cfg: cfg, log: log, stores: open, source: f.identity.Source, folds: o.Folds, ask: f.feed.Ask}
	if err := f.readLeader(ctx, true); err != nil {
		return nil, err
	}
	return f, nil
}

// awaitLeader waits until a leader has finished a start with the journal that is in the log, and stores its record.
func (f *Follower) awaitLeader(ctx context.Context) error {
	wasAhead := false
	for first := true; ; first = false {
		pending, err := readPending(ctx, f.stores.Control)
		if err != nil {
			return err
		}
		if f.identity, _, err = identity.Read(ctx, f.stores.Control); err != nil {
			return err
		}
		if r := f.identity; pending == nil && r != nil && r.Journal.ID != "" {
			switch settled, ahead, err := f.examineJournal(ctx); {
			case err != nil:
				return err
			case ahead:
				wasAhead = true
			case settled && wasAhead:
				return renewMirror(f.stores, f.log, whyRewound)
			case settled:
				return nil
			}
		}
		if first {
			f.log.Info("waiting for a leader to start")
		}
		if err := backoff.Sleep(ctx, pollEvery); err != nil {
			return err
		}
	}
}

// examineJournal reports whether the log has the recorded journal, without an open rewind. It also reports whether the
// mirror is ahead of a journal that a leader will continue. That mirror is kept, because this node may become the leader.
func (f *Follower) examineJournal(ctx context.Context) (settled, ahead bool, err error) {
	j, err := journalFacts(ctx, f.cfg, f.stores.Log)
	if err != nil || j.ID != f.identity.Journal.ID {
		return false, false, err
	}
	if f.rewind, err = identity.ReadRewind(ctx, f.stores.Control, j.ID); err != nil {
		return false, false, err
	}
	m, err := mirrorFacts(f.cfg, f.stores.Mirror)
	return !f.rewind.Open, f.cfg.Journal.InPostgres() && m.Journal == j.ID && m.Offset > j.Head, err
}

// openJournal opens the journal, and makes sure that the mirror can continue with it.
func (f *Follower) openJournal(ctx context.Context) (err error) {
	open := f.stores
	if err := stores.ReadExclusions(ctx, open); err != nil {
		return err
	}
	if open.Journal, err = journal.OpenFollowing(ctx, open.Log, open.Sealing.Schemas, f.log); err != nil {
		return err
	}
	open.Log = nil
	open.OnClose(open.Journal.Close)
	if open.Journal.Identity() != f.identity.Journal.ID {
		return fmt.Errorf("%w: %w", ErrReopen, journal.ErrReplaced)
	}
	if err := renewSkippedMirror(ctx, open, f.log); err != nil {
		return err
	}
	if err := renewUnusableMirror(open, f.log); err != nil {
		return err
	}
	if err := attachMirror(f.cfg, open); err != nil {
		return err
	}
	head := open.Journal.Head().Offset
	f.opened = head.Sequence()
	if at := open.Mirror.Position(); at == 0 || at > head { // it starts a new mirror, or refuses an older journal
		if err := ingest.CatchUp(ctx, open.Journal, open.Mirror); err != nil {
			return err
		}
	}
	f.behind.Store(new(time.Time)) // until the first step has ended
	f.mirrorID, err = open.Mirror.Identity()
	return errors.Join(err, f.syncMirror())
}

// Run follows the leader until ctx ends, and returns the cause. It continues while there is no leader, and while the
// shared state or the source cannot be reached. It returns earlier with ErrReopen, or with an error that needs a person.
func (f *Follower) Run(ctx context.Context) error {
	if f.options.OnDefinition != nil {
		f.stores.Registry.OnNew(f.options.OnDefinition)
	}
	f.stores.Mirror.ShareLoads(f.copier)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return f.follow(ctx) })
	g.Go(func() error { return f.feed.Run(ctx) })
	g.Go(func() error { return backoff.Every(ctx, syncEvery, f.syncMirror) })
	g.Go(func() error { return f.stores.Mirror.Watch(ctx) })
	return g.Wait()
}

// syncEvery is how often a follower makes its mirror durable.
const syncEvery = 500 * time.Millisecond

// syncMirror makes the mirror durable, so that the leader need not keep what it has.
func (f *Follower) syncMirror() error {
	m := f.stores.Mirror
	if m.Position() != m.DurableOffset() {
		if _, err := m.Sync(); err != nil {
			return fmt.Errorf("make mirror durable: %w", err)
		}
	}
	f.stores.Journal.Retain(mirrorReader, m.DurableOffset())
	return nil
}

// Needs returns the offset after which the mirror, or another reader of this node, needs the journal. It is never 0.
func (f *Follower) Needs() event.Offset {
	after, _ := f.stores.Journal.Needed()
	return max(after, 1)
}

// Lineage returns the lineage. It stays the same: Run returns ErrReopen if the leader has another one.
func (f *Follower) Lineage() Lineage {
	r := f.identity
	return Lineage{
		Source: r.EventSource(), Epoch: r.Source.Epoch(), Epochs: r.Epochs, Gap: r.Gap,
		Deployment: identity.Deployment(&r.Source, r.Slot.Name), Deployments: r.Deployments,
	}
}

// Tables returns the latest definitions of the captured tables and of the folds. The slice must not be changed.
func (f *Follower) Tables() []*row.Schema { return f.leader.Load().tables }

// LoadStatus returns the progress of loading tables.
func (f *Follower) LoadStatus() wire.LoadStatus { return loadStatus(f.copier.progress()) }

// RequestKeepalive has the leader ask the source where its log ends now.
func (f *Follower) RequestKeepalive() { f.feed.Ask(0) }

// RequestPosition has the leader ask the source where its log ends, until it has reached a position.
func (f *Follower) RequestPosition(lsn pglogrepl.LSN) { f.feed.Ask(lsn) }

// Stats returns what the leader has last reported of its connection to the source.
func (f *Follower) Stats() cdc.Stats {
	p, received, live := f.feed.Last()
	progress, _ := f.stores.Mirror.Progress()
	s := cdc.Stats{Connected: live && p.Connected, Received: progress.LSN, Acknowledged: progress.LSN, WALEnd: max(p.LSN, p.Keepalive, progress.LSN)}
	s.LagBytes, s.HeldBy = uint64(s.WALEnd-s.Acknowledged), p.HeldBy
	if p.Keepalive != 0 {
		s.Keepalive = cdc.Keepalive{WALEnd: p.Keepalive, Time: received.Add(-p.Age)}
	}
	return s
}
