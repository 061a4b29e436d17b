package trust

import (
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Table is how far the mirror's rows of one table can be trusted, apart from its load.
type Table struct {
	Comparing bool            // rows may have changed without events, and the journal may still lack differences
	Since     time.Time       // when that was noticed
	Floor     mirror.Progress // the first position that has all finished comparisons

	oid   uint32
	doubt mirror.Doubt
}

// OfTable returns the answer for a table. Call it after reading the position that it is compared with.
func OfTable(m Doubts, oid uint32) Table {
	d := m.Doubt(oid)
	return Table{Comparing: d.Open, Since: d.Noticed, Floor: d.Ended, oid: oid, doubt: d}
}

// Misses reports whether a reader at an offset may lack differences.
func (t Table) Misses(at event.Offset) bool { return t.Comparing || at < t.Floor.Offset }

// Affects reports whether rows or columns that a view uses are in doubt.
func (t Table) Affects(v *views.View) bool { return v.InDoubt(t.oid, t.doubt) }

// Lacks reports whether rows may lack one of some columns, because it was unused.
func (t Table) Lacks(columns ...row.Column) bool {
	return slices.ContainsFunc(columns, func(c row.Column) bool { return t.doubt.Lacks(&c) })
}

// Gaps returns the doubts that may have left changes out of the journal, the oldest first.
func (t Table) Gaps() []mirror.Doubt {
	if t.Comparing {
		return append(slices.Clip(t.doubt.Past), t.doubt)
	}
	return t.doubt.Past
}

// GapOf returns the doubt that the difference at an offset belongs to.
func (t Table) GapOf(at event.Offset) mirror.Doubt {
	if i := slices.IndexFunc(t.doubt.Past, func(past mirror.Doubt) bool { return at <= past.Ended.Offset }); i >= 0 {
		return t.doubt.Past[i]
	}
	return t.doubt
}
