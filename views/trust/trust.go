// Package trust answers up to which position a view or a table can be trusted, and if not further, why.
//
// The facts have different writers and no common lock. Of reads them in the order that misses no disturbance. It does
// no I/O, and leaves waiting and the wording of messages to its callers.
package trust

import (
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Projector reads the facts of a view in one sink. A fact whose function is nil is left out of the answer.
type Projector struct {
	Watermark  func() (mirror.Progress, <-chan struct{})
	Pause      func() (reasons []string, since time.Time)
	Tenants    func() Tenants
	View       func() *views.View // of the documents that readers see; Tables needs it
	Rebuilding bool               // another definition is about to replace View, because of a migration
}

// Tenants has the tenants that a watermark does not cover. A view without tenants has the name "".
type Tenants struct {
	Stale  []string
	Since  time.Time         // when the first of those in question became stale
	Paused map[string]string // the reasons
}

// Tables reads the facts of captured tables. A fact whose field is nil is left out of the answer.
type Tables struct {
	// Unseen reports whether the stream has named a partition or columns that no check has dealt with.
	Unseen func(oid uint32) bool
	Doubts Doubts
	// Load needs Doubts. With it, Of visits every table of the view, and not only those in doubt.
	Load func(oid uint32) (mirror.LoadState, bool, error)
}

// Doubts is a *mirror.Mirror.
type Doubts interface {
	Doubted() []uint32
	Doubt(oid uint32) mirror.Doubt
}

// Cause is a kind of Reason.
type Cause int

// The causes, in the order of Answer.Reasons. InDoubt and Loading are in the order of their tables.
const (
	TenantPaused Cause = iota // with Tenant and Why
	Paused                    // with Why
	Rebuilding
	Stale   // with Tenant
	InDoubt // with Table and Why
	Loading // with Table
	Unseen
)

// Reason is why documents may lack changes, whatever their position.
type Reason struct {
	Cause  Cause
	Tenant string
	Table  *row.Schema
	Why    string
}

// Answer is how far a view can be trusted. Without Reasons, it has all changes before a Position from Floor on.
type Answer struct {
	Position mirror.Progress
	Changed  <-chan struct{} // closed when Position or the stale tenants change
	// Floor is the first position that has all finished loads and comparisons. It is set only with Tables.Load.
	Floor mirror.Progress
	// Reasons has the first reason of each cause.
	Reasons []Reason
	// Pauses has the single reasons that Paused joins.
	Pauses []string
	// Since is the earliest time since which documents are known to miss changes, or zero.
	Since time.Time
}

// Of returns the answer for some tenants of a view, or for all its documents if tenants is nil.
func Of(p Projector, t Tables, tenants []string) (a Answer) {
	// The position comes first. A stale tenant and a doubt are published before the position that they affect.
	if p.Watermark != nil {
		a.Position, a.Changed = p.Watermark()
	}
	// Pauses come before the definition. A pause ends only after the definition that fits is served.
	if p.Pause != nil {
		a.Pauses, a.Since = p.Pause()
	}
	var uncovered Tenants
	if p.Tenants != nil {
		uncovered = p.Tenants()
	}
	a.addProjector(uncovered, p.Rebuilding, tenants)
	if p.View == nil {
		return a
	}
	parts := partsOf(p.View(), tenants)
	// Unseen changes come before doubts. A check opens the doubt before it forgets what was unseen.
	unseen := t.Unseen != nil && slices.ContainsFunc(parts, func(v *views.View) bool { return slices.ContainsFunc(v.Tables(), t.Unseen) })
	switch {
	case t.Load != nil:
		a.addTables(t, parts)
	case t.Doubts != nil:
		for _, oid := range t.Doubts.Doubted() {
			a.addDoubt(oid, t.Doubts.Doubt(oid), parts...)
		}
	}
	if unseen {
		a.add(Reason{Cause: Unseen})
	}
	return a
}

// Reason returns the reason of a cause, and reports whether there is one.
func (a *Answer) Reason(c Cause) (Reason, bool) {
	if i := slices.IndexFunc(a.Reasons, func(r Reason) bool { return r.Cause == c }); i >= 0 {
		return a.Reasons[i], true
	}
	return Reason{}, false
}

func (a *Answer) addProjector(uncovered Tenants, rebuilding bool, tenants []string) {
	includes := func(name string) bool { return tenants == nil || slices.Contains(tenants, name) }
	for name, why := range uncovered.Paused {
		if includes(name) {
			a.add(Reason{Cause: TenantPaused, Tenant: name, Why: why})
		}
	}
	if len(a.Pauses) > 0 {
		a.add(Reason{Cause: Paused, Why: strings.Join(a.Pauses, "; ")})
	}
	if rebuilding {
		a.add(Reason{Cause: Rebuilding})
	}
	if i := slices.IndexFunc(uncovered.Stale, includes); i >= 0 {
		a.add(Reason{Cause: Stale, Tenant: uncovered.Stale[i]})
		a.missesSince(uncovered.Since)
	}
}

// partsOf returns the view, or the branches of those tenants that it has.
func partsOf(v *views.View, tenants []string) (parts []*views.View) {
	if tenants == nil {
		return []*views.View{v}
	}
	for _, name := range tenants {
		if branch := v.Tenant(name); branch != nil {
			parts = append(parts, branch)
		}
	}
	return parts
}

func (a *Answer) addTables(t Tables, parts []*views.View) {
	for _, part := range parts {
		for _, table := range part.Schemas() {
			doubt := t.Doubts.Doubt(table.OID)
			a.addDoubt(table.OID, doubt, part)
			load, _, err := t.Load(table.OID)
			if err != nil || !load.Complete {
				a.add(Reason{Cause: Loading, Table: table})
			}
			a.Floor.Offset, a.Floor.LSN = max(a.Floor.Offset, doubt.Ended.Offset), max(a.Floor.LSN, load.LoadedAt)
		}
	}
}

func (a *Answer) addDoubt(oid uint32, d mirror.Doubt, parts ...*views.View) {
	i := slices.IndexFunc(parts, func(v *views.View) bool { return v.InDoubt(oid, d) })
	if i < 0 {
		return
	}
	a.missesSince(d.Noticed)
	if _, has := a.Reason(InDoubt); has { // after a gap, thousands of tables may be in doubt
		return
	}
	for _, table := range parts[i].Schemas() {
		if table.OID == oid {
			a.add(Reason{Cause: InDoubt, Table: table, Why: d.Why})
		}
	}
}

func (a *Answer) add(r Reason) {
	if _, has := a.Reason(r.Cause); !has {
		a.Reasons = append(a.Reasons, r)
	}
}

func (a *Answer) missesSince(since time.Time) {
	if !since.IsZero() && (a.Since.IsZero() || since.Before(a.Since)) {
		a.Since = since
	}
}
