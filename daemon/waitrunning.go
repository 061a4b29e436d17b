package daemon

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/projectors"
)

// WaitUntilRunning waits until every projector follows the journal, and shows the progress of those that build a view.
// bar may be nil.
func (n *Daemon) WaitUntilRunning(ctx context.Context, bar capture.Progress) error {
	if bar != nil {
		defer bar.Finish()
	}
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	totals := map[string]int64{} // the last known ones: a projector that is done reports none
	for {
		var done, total int64
		running := 0
		all := n.state.get().projectors()
		for _, r := range all {
			s := r.Status()
			switch {
			case s.State == projectors.StateStopped && s.Error != "":
				return fmt.Errorf("projector %s stopped: %s", r.Name(), s.Error)
			case s.State == projectors.StateRunning, s.State == projectors.StatePending:
				running++
				done += totals[r.Name()]
			case s.Build != nil:
				totals[r.Name()] = s.Build.Total
				done += s.Build.Done
			}
			total += totals[r.Name()]
		}
		if running == len(all) {
			return nil
		}
		if total > 0 && bar != nil {
			bar.Set(done, total)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
