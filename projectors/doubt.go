package projectors

import (
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/trust"
)

// doubted returns a table whose differences a view may still lack at a position, or nil. Call it after reading that
// position from the mirror.
func (p *projector) doubted(v *views.View, at event.Offset) *row.Schema {
	for _, oid := range v.Tables() {
		// An ended doubt counts for every view, because its columns are not known. The next round passes its end.
		if t := trust.OfTable(p.mirror, oid); at < t.Floor.Offset || t.Affects(v) {
			tables := v.Schemas()
			return tables[slices.IndexFunc(tables, func(s *row.Schema) bool { return s.OID == oid })]
		}
	}
	return nil
}

// holdsWatermark reports whether a doubt keeps the watermark from moving to a position. Rounds and checkpoints
// continue, so the journal has room for the differences. In a view with tenants, only reads of the affected tenant
// wait.
func (p *projector) holdsWatermark(v *views.View, at event.Offset) bool {
	return v.Tenant("") != nil && p.doubted(v, at) != nil
}

// isAnnouncement reports whether an event only announces to consumers that the differences of a table follow. Such an
// event changes no row of the mirror.
func isAnnouncement(ev *event.Event) bool {
	return (ev.Op == event.Gap || ev.Op == event.Truncate) && ev.Transaction.Recovered
}

// trusted returns how far the live generation can be trusted. Status, readiness and metrics show this answer.
func (r *Runner) trusted() trust.Answer {
	return trust.Of(trust.Projector{
		Watermark: func() (mirror.Progress, <-chan struct{}) { return r.projector.watermark.current(), nil },
		Pause:     func() ([]string, time.Time) { return r.Paused(), r.PausedSince() },
		Tenants:   func() trust.Tenants { return trust.Tenants{Stale: r.Stale().Branches} },
		View:      func() *views.View { return r.Definition().View },
	}, trust.Tables{Doubts: r.projector.mirror}, nil)
}

// showWaits adds to s the reasons why reads with a token wait. A doubt leaves the runner running, and the daemon ready.
func (p *projector) showWaits(s *Status, trusted trust.Answer, stale sink.Stale) {
	s.Warnings = append(slices.Clip(s.Warnings), stale.Warnings()...)
	if doubt, ok := trusted.Reason(trust.InDoubt); ok {
		s.Warnings = append(s.Warnings, fmt.Sprintf("reads with a token wait until %s is compared with the source: %s",
			doubt.Table.QualifiedName(), doubt.Why))
	}
	if first, ok := trusted.Reason(trust.Stale); ok && first.Tenant == "" && s.State == StateRunning {
		s.State = StateWaiting
	}
}
