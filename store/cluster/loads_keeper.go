package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
)

// LoadKeeper stores the record on the leader. It implements mirror.Loads. After a failed write, all methods return that
// error, because the stored record is then unknown.
type LoadKeeper struct {
	store    control.Store
	mirror   *mirror.Mirror
	revision atomic.Uint64

	mu     sync.Mutex
	ctx    context.Context // of writes; the mirror passes none
	record *Loads
	failed error
}

// BeginLoads replaces a record by the loads of a mirror that has caught up with a journal. Other mirrors then drop all their
// tables. The LoadKeeper writes with ctx until Run is called.
func BeginLoads(ctx context.Context, store control.Store, old *Loads, journal string, m *mirror.Mirror) (*LoadKeeper, error) {
	r := &Loads{Journal: journal, Revision: old.Revision, Number: old.Number + 1, First: old.Number + 1, Tables: map[uint32]TableLoad{}}
	for _, have := range m.Tables() {
		t, err := loadOf(m, have.OID)
		if err != nil {
			return nil, err
		}
		r.Tables[have.OID] = t
	}
	return keep(ctx, store, r, m)
}

// ContinueLoads takes over a record with a mirror that has caught up with the journal, and has no outdated tables. Complete
// tables that the mirror lacks get new numbers. The LoadKeeper writes with ctx until Run is called.
func ContinueLoads(ctx context.Context, store control.Store, r *Loads, m *mirror.Mirror) (*LoadKeeper, error) {
	for oid, t := range r.Tables {
		if t.Complete() && !m.Loaded(oid) {
			r.renumber(oid)
		}
	}
	return keep(ctx, store, r, m)
}

func keep(ctx context.Context, store control.Store, r *Loads, m *mirror.Mirror) (*LoadKeeper, error) {
	k := &LoadKeeper{store: store, mirror: m, ctx: ctx, record: r}
	if err := k.change(func(r *Loads) bool { r.Format = LoadsFormat; return true }); err != nil {
		return nil, err
	}
	m.ShareLoads(k)
	return k, nil
}

// renumber gives a table a new load, which is not complete.
func (r *Loads) renumber(oid uint32) {
	r.Number++
	r.Tables[oid] = TableLoad{Number: r.Number}
}

// Revision returns the revision of the stored record.
func (k *LoadKeeper) Revision() uint64 { return k.revision.Load() }

// Dropping implements mirror.Loads. If a crash prevents the drop, a complete table is outdated by its position.
func (k *LoadKeeper) Dropping(oid uint32) error {
	return k.change(func(r *Loads) bool {
		r.renumber(oid)
		return true
	})
}

// Completing implements mirror.Loads.
func (k *LoadKeeper) Completing(oid uint32, at pglogrepl.LSN, by time.Time) (pglogrepl.LSN, time.Time, error) {
	return at, by, k.change(func(r *Loads) bool {
		if r.Tables[oid].Complete() { // an earlier attempt was stored here, but not in the mirror
			r.renumber(oid)
		}
		r.Tables[oid] = TableLoad{Number: r.Tables[oid].Number, At: at, By: by}
		return true
	})
}

// SetStopped stores Loads.Stopped. Run returns the error of the write.
func (k *LoadKeeper) SetStopped(oids []uint32) {
	slices.Sort(oids)
	_ = k.change(func(r *Loads) bool {
		changed := !slices.Equal(r.Stopped, oids)
		r.Stopped = oids
		return changed
	})
}

// change stores the record if edit reports that it has changed it.
func (k *LoadKeeper) change(edit func(*Loads) bool) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.failed != nil || !edit(k.record) {
		return k.failed
	}
	r := k.record
	r.Revision, r.Offset = r.Revision+1, k.mirror.Position()
	if k.failed = r.write(k.ctx, k.store); k.failed == nil {
		k.revision.Store(r.Revision)
		k.failed = k.mirror.SetLoadNumber(r.Number)
	}
	return k.failed
}

// failedCheck is how often Run looks for tables that the mirror has stopped following.
const failedCheck = 250 * time.Millisecond

// Run gives new numbers to complete tables that the mirror has stopped following. Such a table is dropped only when it
// can be loaded again, and followers must not try that before. Run returns when ctx ends or a write has failed.
func (k *LoadKeeper) Run(ctx context.Context) error {
	k.mu.Lock()
	k.ctx = ctx
	k.mu.Unlock()
	return backoff.Every(ctx, failedCheck, k.renumberFailed)
}

func (k *LoadKeeper) renumberFailed() error {
	revision := k.Revision()
	failed := k.mirror.Forsaken() // it waits for the locks of tables, so k.mu must not be held
	return k.change(func(r *Loads) (changed bool) {
		for oid := range failed {
			if r.Revision == revision && r.Tables[oid].Complete() {
				r.renumber(oid)
				changed = true
			}
		}
		return changed
	})
}
