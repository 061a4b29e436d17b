package daemon

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// retireExcluded removes the kept generations that were made from a column that is excluded now. No rollback can use them.
func (rs *runners) retireExcluded() []schedule.Step {
	if len(rs.cfg.Source.ExcludeColumns) == 0 {
		return nil
	}
	return []schedule.Step{{Name: "retire generations with excluded columns", Periodic: true, Background: true, Run: func(ctx context.Context) error {
		for _, p := range rs.state.get().projectors() {
			if err := projectors.RetireIf(ctx, p.Runner, rs.readsExcluded); err != nil && ctx.Err() == nil { // usually the runner is busy
				rs.log.Debug("generation with an excluded column not retired yet", "projector", p.Name(), "error", err)
			}
		}
		return nil
	}}}
}

// readsExcluded reports whether the definition of a generation names an excluded column, and so cannot be compiled.
func (rs *runners) readsExcluded(built sink.Info) bool {
	defs, err := views.ParseStored(storedFile, built.Definition)
	if err != nil || len(defs) != 1 || !slices.ContainsFunc(rs.stores.Withholding.Definitions(), func(s *row.Schema) bool {
		return slices.ContainsFunc(rs.stores.Withholding.Excluded(s), func(column string) bool { return defs[0].MayRead(s, column) })
	}) {
		return false
	}
	_, err = rs.definitions.compileStored(built)
	return err != nil
}
