package httpapi

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
)

type rebuildInput struct {
	route.ViewInput
	Sink string `query:"sink" enum:"cache,postgres,search" doc:"Only in this sink. Default: in each sink that the view is in."`
}

// promoteInput is the input of a rebuild or a rollback.
type promoteInput struct {
	route.ViewInput
	Sink string `query:"sink" enum:"cache,postgres,search" doc:"Only in this sink. Default: in each sink that the view is in."`

	AllowMissing bool `query:"allow_missing" doc:"Promote the generation even if it lacks documents of the live one because these are dead letters."`
}

func (s *viewRoutes) registerRebuild(api huma.API) {
	start := route.Start("start-rebuild", "/v1/views/{view}/rebuild", "views", "Build a new generation of the view and promote it, while the live generation continues to serve requests", 404, 409)
	huma.Register(api, start, s.startRebuild)
	huma.Register(api, route.Get("get-rebuild", "/v1/views/{view}/rebuild", "views", "Read the progress of the latest rebuild", 404), s.getChange(changeRebuild))
}

func (s *viewRoutes) startRebuild(_ context.Context, in *promoteInput) (*jobResponse[wire.RebuildBody], error) {
	return s.startChange(in, changeRebuild)
}

// change is a rebuild, a rollback or a retirement: each changes which generations of a view exist, or which one is
// live. Its name is in the path, and is the kind of the job.
type change string

const (
	changeRebuild  change = "rebuild"
	changeRollback change = "rollback"
	changeRetire   change = "retire"
)

// unit returns what the progress of the job counts.
func (c change) unit() string {
	switch c {
	case changeRollback:
		return "batches"
	case changeRetire:
		return "generations"
	}
	return "documents"
}

// run makes the change with a projector.
func (c change) run(ctx context.Context, p reads.Projector, progress projectors.Progress) error {
	switch c {
	case changeRollback:
		return p.Rollback(ctx, progress)
	case changeRetire:
		return p.Retire(ctx, progress)
	}
	return p.Rebuild(ctx, progress)
}

func (s *viewRoutes) startChange(in *promoteInput, kind change) (*jobResponse[wire.RebuildBody], error) {
	v, err := s.views.Following(in.View, "rebuilt or rolled back")
	if err != nil {
		return nil, err
	}
	targets := v.Projectors()
	if in.Sink != "" {
		p, ok := targets[in.Sink]
		if !ok {
			return nil, route.BadQuery("sink", in.Sink, "the view is not in this sink")
		}
		targets = map[string]reads.Projector{in.Sink: p}
	}
	j, started := s.jobs.start(kind.plan(v.Name(), targets, in.AllowMissing))
	if !started {
		return nil, route.NewProblem(route.CodeJobRunning, "view %s is being rebuilt or rolled back; see /v1/views/%s/rebuild and /rollback", v.Name(), v.Name())
	}
	return &jobResponse[wire.RebuildBody]{Location: "/v1/views/" + v.Name() + "/" + string(kind), Body: rebuildState(j, targets)}, nil
}

// getChange returns the handler that reads the progress of the latest change of a kind.
func (s *viewRoutes) getChange(kind change) func(context.Context, *route.ViewInput) (*jobResponse[wire.RebuildBody], error) {
	return func(_ context.Context, in *route.ViewInput) (*jobResponse[wire.RebuildBody], error) {
		v, err := s.views.Find(in.View)
		if err != nil {
			return nil, err
		}
		j := s.jobs.get(string(kind), v.Name())
		if j == nil {
			return nil, route.NewProblem(route.CodeJobNotFound, "no %s of view %s was started since the daemon was started", kind, v.Name())
		}
		return &jobResponse[wire.RebuildBody]{Body: rebuildState(j, v.Projectors())}, nil
	}
}

// sinkStates are the progress of the change in each sink. They are the detail of its job.
type sinkStates map[string]wire.SinkRebuild

// rebuildState returns the progress of a rebuild, rollback or retirement.
func rebuildState(j *job, targets map[string]reads.Projector) wire.RebuildBody {
	status, detail := j.snapshot()
	sinks := maps.Clone(detail.(sinkStates))
	for sink, state := range sinks {
		p := targets[sink]
		if state.State != wire.JobRunning || p == nil {
			continue
		}
		now := p.Status()
		if now.Build != nil {
			state.Step = string(now.Build.Step)
		}
		if now.State == projectors.StateRetrying {
			state.Retrying = now.Error
		}
		sinks[sink] = state
	}
	return wire.RebuildBody{View: status.Subject, State: status.State, Started: status.Started, Finished: status.Finished, Sinks: sinks}
}

// plan returns the job that makes the change in all the given sinks at once.
func (c change) plan(view string, targets map[string]reads.Projector, allowMissing bool) jobPlan {
	sinks := sinkStates{}
	for sink := range targets {
		sinks[sink] = wire.SinkRebuild{State: wire.JobRunning}
	}
	return jobPlan{
		kind: string(c), subject: view, besides: []string{string(changeRebuild), string(changeRollback), string(changeRetire)}, unit: c.unit(), detail: sinks,
		phase: func(any) string { return earliestStep(targets) },
		run: func(ctx context.Context, j *job) error {
			if allowMissing {
				ctx = projectors.AllowMissing(ctx)
			}
			errs := make(chan error, len(targets))
			var running sync.WaitGroup
			for sink, p := range targets {
				running.Go(func() {
					err := c.run(ctx, p, func(done, total int64) { j.progressIn(sink, done, total) })
					j.finishIn(sink, p.Status().Parked, err)
					if err != nil {
						errs <- fmt.Errorf("in %s: %w", sink, err)
					}
				})
			}
			running.Wait()
			close(errs)
			var all error
			for err := range errs {
				all = errors.Join(all, err)
			}
			return all
		},
	}
}

// earliestStep returns the step of the slowest sink, or "" if no sink has a change in progress.
func earliestStep(targets map[string]reads.Projector) string {
	earliest, place := "", math.MaxInt
	for _, p := range targets {
		if b := p.Status().Build; b != nil && slices.Index(b.Kind.Steps(), b.Step) < place {
			earliest, place = string(b.Step), slices.Index(b.Kind.Steps(), b.Step)
		}
	}
	return earliest
}

// progressIn sets the progress in one sink. The job has the mean of all sinks, so that it counts each document once.
func (j *job) progressIn(sink string, done, total int64) {
	j.changeIn(sink, func(state *wire.SinkRebuild) { state.Done, state.Total = done, total })
}

// finishIn sets the result in one sink.
func (j *job) finishIn(sink string, parked int, err error) {
	j.changeIn(sink, func(state *wire.SinkRebuild) {
		state.State, state.DeadLetters = wire.JobDone, int64(parked)
		if err != nil {
			state.State, state.Error = wire.JobFailed, err.Error()
			state.Refused, _ = errors.AsType[*projectors.MissingError](err)
			if errors.Is(err, projectors.ErrNotRunning) {
				state.Error = "the projector is not running, or has no live generation yet"
			}
		}
	})
}

func (j *job) changeIn(sink string, edit func(*wire.SinkRebuild)) {
	var done, total int64
	j.change(func(detail any) any {
		sinks := maps.Clone(detail.(sinkStates))
		state := sinks[sink]
		edit(&state)
		sinks[sink] = state
		for _, s := range sinks {
			done, total = done+s.Done, max(total, s.Total)
		}
		done /= int64(len(sinks))
		return sinks
	})
	j.progress(done, total)
}
