package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
)

// viewCounts are the numbers of views that follow one stream. The others are compared with the first.
var viewCounts = []int{1, 5, 20, 50}

// oneView is the sample.Sink that connects the lines of several views with that of one. No service has this name.
const oneView = "one view"

func (r *round) viewsTask(count int) task {
	name := fmt.Sprintf("views%d", count)
	return task{Source: r.database.url, Slot: r.slot(name), Dir: filepath.Join(r.dir, name), Mark: r.backlog.mark, Subject: items, Views: count}
}

func prepareViews(ctx context.Context, r *round) error {
	for _, count := range viewCounts {
		if _, err := r.worker(ctx, "journal-load", r.viewsTask(count)); err != nil {
			return err
		}
	}
	return nil
}

// measureViews measures several views of the backlog's table that follow one stream. Their sinks drop the documents.
func measureViews(ctx context.Context, r *round) ([]sample, error) {
	var samples []sample
	for _, count := range viewCounts {
		report, err := r.worker(ctx, "views", r.viewsTask(count))
		if err != nil {
			return nil, err
		}
		p := report.Phases[0]
		p.Operations = r.backlog.changes
		s := p.sample(fmt.Sprintf("views %d", count), "views of the table, to nowhere; ratio of CPU time")
		s.Sink, s.ByCPU = oneView, true
		s.Axis, s.Across = "views", float64(count)
		if count == 1 {
			s.Limit = oneView
		}
		samples = append(samples, s)
	}
	return samples, nil
}

// drainViews follows the stream until every view has applied everything before the mark.
func drainViews(ctx context.Context, t task, p *path) (r report, err error) {
	runners, err := p.runners(ctx, t.Subject, t.Views)
	if err != nil {
		return r, err
	}
	return r, running(ctx, runners, func(ctx context.Context) error {
		if err := built(ctx, runners); err != nil {
			return err
		}
		watch, err := startWatch()
		if err != nil {
			return err
		}
		return p.during(ctx, func(ctx context.Context) error {
			for _, runner := range runners {
				if _, err := runner.Wait(ctx, t.Mark); err != nil {
					return err
				}
			}
			phase, err := watch.stop(0)
			r.Phases = append(r.Phases, phase)
			return err
		})
	})
}

// built waits until every projector has built its documents and follows the journal.
func built(ctx context.Context, runners []*projectors.Runner) error {
	for _, runner := range runners {
		if err := backoff.Until(ctx, 10*time.Millisecond, func() bool { return runner.Status().State == projectors.StateRunning }); err != nil {
			return err
		}
	}
	return nil
}
