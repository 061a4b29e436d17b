package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/projectors"
)

// RebuildOutcome is what a rebuild or rollback did in one sink.
type RebuildOutcome struct {
	Sink        string  `json:"sink"`
	Documents   int64   `json:"documents"`             // composed by a rebuild
	Batches     int64   `json:"batches,omitempty"`     // of the journal, read by a rollback
	Generations int64   `json:"generations,omitempty"` // removed by a retirement
	Seconds     float64 `json:"seconds"`
	Error       string  `json:"error,omitempty"`

	Refused     *projectors.MissingError `json:"refused,omitempty"`      // if that is the error
	DeadLetters int64                    `json:"dead_letters,omitempty"` // of the generation that is live now
}

// SetDone sets the count that belongs to the kind of work.
func (o *RebuildOutcome) SetDone(rollback bool, n int64) {
	if rollback {
		o.Batches = n
		return
	}
	o.Documents = n
}

// RebuildOptions are the flags of a rebuild.
type RebuildOptions struct{ Rollback, AllowMissing, AllowAccessChange bool }

// RebuildView runs the daemon while it rebuilds a view, or rolls it back, in all of its sinks. No other view is built.
func RebuildView(ctx context.Context, cfg *config.Config, log *slog.Logger, view string, o RebuildOptions, bar capture.Progress) (outcomes []RebuildOutcome, err error) {
	manual := *cfg
	manual.Views.AutoRebuild = new(bool)
	d, err := OpenDeployment(ctx, &manual, log, Options{})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	targets := d.state.get().view(view).projectors
	if len(targets) == 0 {
		var names []string
		for _, r := range d.state.get().projectors() {
			names = append(names, r.view().Name())
		}
		return nil, diag.BadInput(fmt.Errorf("there is no view %q; there are: %s", view, strings.Join(slices.Compact(names), ", ")))
	}
	// All projectors run, so that the journal keeps what they need.
	err = d.While(ctx, func(ctx context.Context, n *Daemon) error {
		if err := n.WaitUntilRunning(ctx, nil); err != nil {
			return err
		}
		for _, p := range targets {
			if err := p.CheckRollback(); err != nil && o.Rollback && !o.AllowAccessChange {
				return err
			}
		}
		if o.AllowMissing {
			ctx = projectors.AllowMissing(ctx)
		}
		outcomes = rebuildAll(ctx, targets, o.Rollback, bar)
		return nil
	})
	return outcomes, err
}

// rebuildAll rebuilds, or rolls back, in all sinks of a view at once.
func rebuildAll(ctx context.Context, targets []*runner, rollback bool, bar capture.Progress) []RebuildOutcome {
	outcomes, dones, totals := make([]RebuildOutcome, len(targets)), make([]int64, len(targets)), make([]int64, len(targets))
	var mu sync.Mutex
	var running sync.WaitGroup
	for i, r := range targets {
		began := time.Now()
		outcomes[i].Sink = r.Status().Sink
		run := r.Rebuild
		if rollback {
			run = r.Rollback
		}
		running.Go(func() {
			err := run(ctx, func(done, total int64) {
				mu.Lock()
				defer mu.Unlock()
				dones[i], totals[i] = done, total
				outcomes[i].SetDone(rollback, done)
				var sum, all int64
				for k := range dones {
					sum, all = sum+dones[k], all+totals[k]
				}
				bar.Set(sum, all)
			})
			outcomes[i].Seconds = time.Since(began).Seconds()
			if err != nil {
				outcomes[i].Error = err.Error()
				outcomes[i].Refused, _ = errors.AsType[*projectors.MissingError](err)
			}
			outcomes[i].DeadLetters = int64(r.Status().Parked)
		})
	}
	running.Wait()
	return outcomes
}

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
