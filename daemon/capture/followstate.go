package capture

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/views/trust"
)

// leaderState is what a follower has read of the leader's tables. It never changes.
type leaderState struct {
	loads     *cluster.Loads
	numbered  bool          // loads is valid: the last writer was a node of a cluster
	mirror    string        // otherwise, the identity of that writer's mirror
	tables    []*row.Schema // see Follower.Tables
	postponed []uint32      // see Follower.readPostponed
}

// complete returns the loads that a follower must have, by OID.
func (l *leaderState) complete() map[uint32]cluster.TableLoad {
	complete := map[uint32]cluster.TableLoad{}
	for oid, t := range l.loads.Tables {
		if t.Complete() && !slices.Contains(l.loads.Stopped, oid) && !slices.Contains(l.postponed, oid) {
			complete[oid] = t
		}
	}
	return complete
}

// readLeader reads the record of identities and the load numbers. With all, or if the numbers have changed, it also
// reads the tables and their definitions.
func (f *Follower) readLeader(ctx context.Context, all bool) error {
	r, _, err := identity.Read(ctx, f.stores.Control)
	if err != nil {
		return err
	}
	if was := f.identity; r == nil || r.Journal.ID != was.Journal.ID || r.Source.Epoch() != was.Source.Epoch() || r.Gap != was.Gap {
		return fmt.Errorf("%w: the leader has a new journal, a gap, or another epoch of the source", ErrReopen)
	}
	before, l := f.leader.Load(), &leaderState{mirror: r.Mirror}
	if l.loads, err = cluster.ReadLoads(ctx, f.stores.Control); err != nil {
		return err
	}
	l.numbered = r.Mirror == "" && l.loads.Journal == r.Journal.ID
	if !all && l.loads.Revision == before.loads.Revision && l.numbered == before.numbered {
		return nil
	}
	switch rewind, err := identity.ReadRewind(ctx, f.stores.Control, r.Journal.ID); {
	case err != nil:
		return err
	case rewind.To != f.rewind.To:
		return fmt.Errorf("%w: %s", ErrReopen, whyRewound)
	}
	if l.tables, err = f.readTables(ctx, l.loads); err != nil {
		return err
	}
	if l.postponed, err = f.readPostponed(ctx, l.tables); err != nil {
		return err
	}
	f.leader.Store(l)
	f.unsettled = true
	return nil
}

// readPostponed returns the missing tables whose doubt began before this mirror did. They are loaded when it has ended,
// because views on this node would not wait for it.
func (f *Follower) readPostponed(ctx context.Context, tables []*row.Schema) ([]uint32, error) {
	m := f.stores.Mirror
	if !slices.ContainsFunc(tables, func(s *row.Schema) bool { return !m.Loaded(s.OID) }) {
		return nil, nil
	}
	oids, err := ingest.Recovering(ctx, f.stores.Control)
	return slices.DeleteFunc(oids, func(oid uint32) bool { return m.Loaded(oid) || trust.OfTable(m, oid).Comparing }), err
}

// readTables returns the definitions of the captured tables, and of the folds that are complete or declared.
func (f *Follower) readTables(ctx context.Context, r *cluster.Loads) (tables []*row.Schema, err error) {
	captured, err := ingest.CapturedSince(ctx, f.stores.Control)
	if err != nil {
		return nil, err
	}
	declared := f.options.Folds()
	if _, err := f.stores.Registry.Follow(ctx); err != nil {
		return nil, err
	}
	return newestByName(f.stores.Registry.Tables(), func(s *row.Schema) bool {
		if folds.Owns(s.OID) {
			return r.Tables[s.OID].Complete() || folds.Of(declared, s) != nil
		}
		_, wanted := captured[s.OID]
		return wanted
	}), nil
}

// Folds returns the declared folds that the leader has registered; see folds.Registered.
func (f *Follower) Folds() *folds.Set { return folds.Registered(f.options.Folds(), f.Tables()) }

// maxLag is how far a follower may be behind the journal, and still be ready.
const maxLag = time.Second

// Readiness reports whether Loaded is true, and the mirror is at most a second behind the journal. Otherwise it returns
// the reason.
func (f *Follower) Readiness() (ready bool, why string) {
	if why := f.missing(); why != "" {
		return false, why
	}
	if since := f.behind.Load(); since != nil && time.Since(*since) > maxLag {
		return false, "its mirror is catching up with the journal"
	}
	return true, ""
}

// missing returns what the mirror lacks, or "".
func (f *Follower) missing() string {
	l := f.leader.Load()
	switch {
	case !l.numbered && l.mirror != f.mirrorID:
		return "no node of the cluster has been the leader yet, and another mirror has the tables"
	case l.numbered && l.loads.Number != f.accepted.Load():
		return "its mirror is catching up with the journal"
	case len(l.tables) == 0:
		return "the leader captures no table yet"
	}
	for _, s := range l.tables {
		switch {
		case f.stores.Mirror.Loaded(s.OID), slices.Contains(l.loads.Stopped, s.OID):
		case l.numbered && !l.loads.Tables[s.OID].Complete():
			return "the leader is loading " + s.QualifiedName()
		default:
			return f.copier.explain(s)
		}
	}
	return ""
}
