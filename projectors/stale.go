package projectors

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// Stale returns the stale tenants of the live generation, with those of PauseBranches. Call it after Watermark, whose
// channel is also closed when the result changes. It does no I/O.
func (r *Runner) Stale() sink.Stale {
	p := r.projector
	p.pauses.mu.Lock()
	paused, since := p.pauses.branches, p.pauses.branchesSince
	p.pauses.mu.Unlock()
	stale := *cmp.Or(p.stale.Load(), &sink.Stale{})
	if stale.Paused, stale.PausedSince = paused, since; len(paused) > 0 {
		stale.Branches = slices.AppendSeq(slices.Clone(stale.Branches), maps.Keys(paused))
		slices.Sort(stale.Branches)
		stale.Branches = slices.Compact(stale.Branches)
	}
	return stale
}

// staleError refuses work on a document of a stale tenant.
func staleError(id string) error {
	return fmt.Errorf("document %s waits for a comparison with its changed tables", id)
}

// staleTenant is the state of one stale tenant. At first it is suspended: rounds skip its documents. It resumes when
// its tables are ready and the updater has passed all earlier events. Rounds then write its documents again, and a
// comparison finds those that were missed.
type staleTenant struct {
	readyAt *event.Offset // the mirror's position when its tables became ready; nil until then
	since   time.Time     // see Stale.Since
	resumed bool
	foreign bool // see Stale.Foreign
	empty   bool // it is new, so the sink has none of its documents
}

// staleTenants is the part of a live updater that suspends and compares tenants. Workers only read suspended.
type staleTenants struct {
	tenants   map[string]*staleTenant
	suspended atomic.Pointer[map[string]bool]
	saved     *sink.Stale              // for checkpoints; nil without stale tenants
	loads     map[uint32]pglogrepl.LSN // by table, the last load that has suspended its tenants
	covered   time.Time                // when the watermark last moved

	running  *comparison // nil if none runs
	compared chan error  // receives its result; nil if none runs
	retryAt  time.Time   // no comparison begins earlier
}

// restore begins with the stale tenants of a checkpoint.
func (s *staleTenants) restore(cp sink.Checkpoint) {
	saved := cp.Stale
	s.covered = cmp.Or(cp.Time, time.Now())
	s.tenants, s.loads, s.saved = map[string]*staleTenant{}, map[uint32]pglogrepl.LSN{}, saved
	for _, name := range cmp.Or(saved, &sink.Stale{}).Branches {
		s.tenants[name] = &staleTenant{since: saved.Since[name], foreign: slices.Contains(saved.Foreign, name)}
	}
}

// suspend makes a tenant wait for its tables again, and reports whether it was not suspended before. A comparison that
// is already running no longer counts for the tenant.
func (s *staleTenants) suspend(name string) bool {
	was := s.tenants[name]
	if was != nil && !was.resumed {
		was.readyAt = nil
		return false
	}
	was = cmp.Or(was, &staleTenant{since: s.covered})
	s.tenants[name] = &staleTenant{since: was.since, foreign: was.foreign}
	return true
}

// redefine suspends a tenant that gets another branch. Either branch may be nil.
func (s *staleTenants) redefine(name string, was, now *views.View) {
	added := was == nil && s.tenants[name] == nil
	s.suspend(name)
	t := s.tenants[name]
	t.empty = t.empty || added
	t.foreign = t.foreign || name != "" && was != nil && (now == nil || now.Root().OID != was.Root().OID)
}

// skips reports whether the document of a key belongs to a suspended tenant.
func (u *updater) skips(key []byte) bool {
	suspended := u.stale.suspended.Load()
	return suspended != nil && len(*suspended) > 0 && (*suspended)[u.def.View.TenantOf(u.def.View.ID(key))]
}

// suspendUnready suspends the tenants that are paused, or have a table that is or was loaded again.
func (u *updater) suspendUnready() {
	if !u.live {
		return
	}
	var loaded []uint32
	for oid := range u.def.tables {
		state, _, err := u.set.mirror.LoadState(oid)
		if err != nil || !state.Complete || state.LoadedAt > u.mark.LSN && state.LoadedAt != u.stale.loads[oid] {
			loaded, u.stale.loads[oid] = append(loaded, oid), state.LoadedAt
		}
	}
	paused, changed := u.set.pauses.ofBranches(), false
	if len(loaded) == 0 && len(paused) == 0 {
		return
	}
	slices.Sort(loaded)
	isLoaded := func(oid uint32) bool {
		_, found := slices.BinarySearch(loaded, oid)
		return found
	}
	for _, name := range u.def.View.Tenants() {
		if _, ok := paused[name]; ok || slices.ContainsFunc(u.def.View.Tenant(name).Tables(), isLoaded) {
			changed = u.stale.suspend(name) || changed
		}
	}
	if changed {
		u.publishStale()
	}
}

// publishStale passes the stale tenants on to rounds, readers and the next checkpoint.
func (u *updater) publishStale() {
	s, suspended := &u.stale, map[string]bool{}
	s.saved = &sink.Stale{Branches: slices.Sorted(maps.Keys(s.tenants)), Since: map[string]time.Time{}}
	for _, name := range s.saved.Branches {
		if s.saved.Since[name] = s.tenants[name].since; !s.tenants[name].resumed {
			suspended[name] = true
		}
		if s.tenants[name].foreign {
			s.saved.Foreign = append(s.saved.Foreign, name)
		}
	}
	if len(s.tenants) == 0 {
		s.saved = nil
	}
	s.suspended.Store(&suspended)
	u.view = u.def.View.Ignoring(suspended)
	if u.live {
		u.set.stale.Store(s.saved)
		u.set.watermark.wake()
	}
	u.saver.offer(u.checkpoint(u.mark.LSN), u.events, true)
}
