package daemon

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors/postgres"
)

// blockedPauseMax is the longest pause between two calls of showPrepared. Each may delay the readers of SQL views.
const blockedPauseMax = 2 * time.Second

// showPrepared makes one attempt to point the SQL views at the prepared generations, so that no report can delay the
// switch after it has begun. It returns sink.ErrBlocked if a report is in the way, and the status of the projectors
// then names it. The context must last until the switch has ended: a SQL view whose generation is not live by then goes back.
func showPrepared(ctx context.Context, now *state, stores *stores.Stores) error {
	var list []postgres.Upcoming
	for _, v := range now.views {
		for _, p := range slices.Concat(v.projectors, v.standbys) {
			store, inPostgres := p.Definition().Store.(*postgres.Store)
			if w := waitingOf(p); inPostgres && w != nil && v.preparedView() != nil && w.View.Same(v.preparedView()) {
				list = append(list, postgres.Upcoming{Store: store.Redefined(w.View), Number: w.Number})
			}
		}
	}
	if len(list) == 0 {
		return nil
	}
	return stores.Sinks.Postgres().ShowAhead(ctx, list)
}

// showBlocked adds the error of showPrepared to the part of one projector, so that a command prints it once.
func (a *applyProgress) showBlocked(err error) {
	for i := range a.list {
		if s := &a.list[i]; s.Kind == kindProjector && s.State == wire.StepRunning && strings.HasSuffix(s.Subject, "."+sinks.Postgres) {
			setStep(s, true, false, err)
			return
		}
	}
}
