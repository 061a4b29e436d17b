package projectors

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// doubted returns a table whose differences a view may still lack at a position, or nil. Call it after reading that
// position from the mirror.
func (p *projector) doubted(v *views.View, at event.Offset) *row.Schema {
	for _, oid := range v.Tables() {
		// The columns of a doubt that has ended are not known, but the next round reaches its end.
		if d := p.mirror.Doubt(oid); at < d.Ended.Offset || v.InDoubt(oid, d) {
			tables := v.Schemas()
			return tables[slices.IndexFunc(tables, func(s *row.Schema) bool { return s.OID == oid })]
		}
	}
	return nil
}

// holdsWatermark reports whether a doubt keeps the watermark from a position. Rounds and checkpoints continue, so the
// journal has room for the differences. In a view with tenants, only the reads of the affected tenant must wait.
func (p *projector) holdsWatermark(v *views.View, at event.Offset) bool {
	return v.Tenant("") != nil && p.doubted(v, at) != nil
}

// isAnnouncement reports whether an event only tells consumers that the differences of a table follow. It changes no
// row of the mirror.
func isAnnouncement(ev *event.Event) bool {
	return (ev.Op == event.Gap || ev.Op == event.Truncate) && ev.Transaction.Recovered
}

// showWaits adds to a status why reads with a token wait. A doubt leaves the runner running, and the daemon ready.
func (p *projector) showWaits(s *Status, v *views.View, stale Stale) {
	at := p.mirror.Position()
	s.Warnings = append(slices.Clip(s.Warnings), stale.warnings()...)
	if table := p.doubted(v, at); table != nil {
		s.Warnings = append(s.Warnings, fmt.Sprintf("reads with a token wait until %s is compared with the source: %s",
			table.QualifiedName(), p.mirror.Doubt(table.OID).Why))
	}
	if s.State == StateRunning && p.stale.Load().has("") {
		s.State = StateWaiting
	}
}
