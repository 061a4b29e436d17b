package follow

import (
	"maps"
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// coverage remembers up to which positions tokens were confirmed. It has at most one entry for each projector, and one
// for each of its tenants. It is safe for concurrent use.
type coverage struct {
	mu      sync.Mutex
	entries map[coverKey]cover
}

// coverKey has no tenant for the whole view.
type coverKey struct{ projector, tenant string }

type cover struct {
	view             *views.View   // the entry is valid only for this definition
	settled, flushed pglogrepl.LSN // see cdc.Moment
	floor            mirror.Progress
}

// add records the verdict on a scope at a moment, unless it is a hold.
func (c *coverage) add(s scope, at cdc.Moment, verdict wire.Confirmation) {
	if verdict.Hold != "" || len(s.unknown) > 0 {
		return
	}
	tenants := s.tenants
	if tenants == nil {
		tenants = []string{""}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = map[coverKey]cover{}
	}
	for _, tenant := range tenants {
		key := coverKey{s.name, tenant}
		e := c.entries[key]
		if e.view != s.View {
			e = cover{view: s.View}
		}
		e.settled, e.flushed, e.floor = max(e.settled, at.Settled), max(e.flushed, at.Flushed), later(e.floor, verdict.Floor)
		c.entries[key] = e
	}
}

func later(a, b mirror.Progress) mirror.Progress {
	return mirror.Progress{Offset: max(a.Offset, b.Offset), LSN: max(a.LSN, b.LSN)}
}

// floor returns the floor of a position that needs no look. While the source is away, it accepts positions that are not
// settled. That misses a migration only if it was in the middle of its commit during the last look.
func (c *coverage) floor(s scope, lsn pglogrepl.LSN, away bool) (floor mirror.Progress, ok bool) {
	if len(s.unknown) > 0 {
		return floor, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	covers := func(e cover) bool { return e.view == s.View && (lsn <= e.settled || away && lsn <= e.flushed) }
	if whole := c.entries[coverKey{projector: s.name}]; covers(whole) {
		return whole.floor, true
	}
	for _, tenant := range s.tenants {
		e := c.entries[coverKey{s.name, tenant}]
		if !covers(e) {
			return floor, false
		}
		floor = later(floor, e.floor)
	}
	return floor, s.tenants != nil
}

// keep removes the entries of other definitions than the current ones, which are given by projector.
func (c *coverage) keep(current map[string]*views.View) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.entries, func(key coverKey, e cover) bool { return current[key.projector] != e.view })
}
