package daemon

import (
	"context"

	"github.com/lanternist/lanternist/daemon/schedule"
)

// The locks of steps. Each projector also has two of its own; see runLock and generationsLock.
const (
	lockTables     = "tables"     // to change which tables are captured
	lockViews      = "views"      // to change the wanted views and their acceptances
	lockProjectors = "projectors" // to add and remove projectors
)

// stepRules return the steps that are due in a state. They do no I/O. If steps compete for a lock, that of the earlier
// rule starts. The conditions of the rules put the steps of one view in order.
var stepRules = []func(*reconciler, *state) []schedule.Step{
	(*reconciler).placeViews,       // in a cluster, when a view is to run on another node than its holder
	findRollbacks,                  // when all sinks were rolled back, and that is not stored
	(*reconciler).compileChanged,   // when a table of the view has changed
	compilePrepared,                // when tables have changed, and a file is prepared or waits
	keepStandbys,                   // when a prepared view fits the tables, or is no longer prepared
	(*reconciler).buildIndexes,     // when the view is compiled, and its tables are captured
	(*reconciler).addProjectors,    // when the mirror has the view's indexes
	(*reconciler).runProjectors,    // when the record names the projector, and this node holds its view
	(*reconciler).buildGenerations, // when the mirror has the view's indexes
	buildPrepared,                  // when a prepared view fits the tables
	(*reconciler).acceptViews,      // when readers of all sinks see the wanted view
	(*reconciler).removeProjectors, // when all wanted projectors exist, and those of the view have documents
	(*reconciler).retireRemoved,    // when the projector has stopped
	(*reconciler).releaseTables,    // when no document is made of the tables
	removeFolds,                    // when no process has the fold, and no document is made of its table
	(*reconciler).forgetReplaced,   // when no document is made of the table
	changeObjects,                  // when the object differs from its definition, and that is ready
	runObjects,                     // when the object is open
	keepColumns,                    // every second
	(*reconciler).updateRecord,     // every second
}

// reconcile runs the steps that are due and those that are requested, until the context ends.
func (r *reconciler) reconcile(ctx context.Context) error {
	return r.steps.Run(ctx, func() (due []schedule.Step) {
		now := r.state.get()
		for _, rule := range stepRules {
			for _, s := range rule(r, now) {
				if s.Report == nil {
					s.Report = func(err error) { r.log.Warn("step failed and will be repeated", "step", s.Name, "error", err) }
				}
				due = append(due, s)
			}
		}
		return due
	})
}

// placeViews takes the duties of views, and passes them to their preferred nodes.
func (r *reconciler) placeViews(now *state) []schedule.Step {
	if r.placer == nil {
		return nil
	}
	return r.placer.Due(Snapshot{r, now})
}

// updateRecord regularly stores what is deployed, because projectors also create generations by themselves.
func (r *reconciler) updateRecord(*state) []schedule.Step {
	return []schedule.Step{{Name: "record", Periodic: true, Run: r.recorder.record}}
}

// reportLeftover logs why something that is no longer configured was not removed.
func (r *reconciler) reportLeftover(err error) {
	r.log.Info("what is not configured any more is still there", "why", err.Error())
}
