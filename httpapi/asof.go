package httpapi

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors/asof"
)

// asofRoutes makes and removes views as of a moment.
type asofRoutes struct {
	asof  *asof.Service
	cfg   *route.Config
	jobs  *jobs
	log   *slog.Logger
	views *reads.Views
}

type asofInput struct {
	route.ViewInput
	At   string `query:"at" format:"moment" required:"true" maxLength:"96" doc:"The moment: a time with its zone, by the source's clock, or a position, as in tokens. The view reflects what committed at or before the time, or before the position." example:"2026-01-31T12:00:00Z"`
	Into string `query:"into" format:"name" required:"true" maxLength:"63" doc:"Name of the new view." example:"orders_last_tuesday"`
}

type dropOutput struct {
	Body struct {
		Dropped string `json:"dropped"`
	}
}

func (s *asofRoutes) registerAsOf(api huma.API) {
	const path = "/v1/views/{view}/asof"
	start := route.Start("start-asof", path, "views", "Make a new view that shows this one as of a moment", 404, 409, 410, 422, 501)
	huma.Register(api, start, s.startAsOf)
	huma.Register(api, route.Get("get-asof", path, "views", "Read the progress of the latest view as of a moment", 404), s.getAsOf)
	drop := route.Get("drop-asof", path, "views", "Remove a view as of a moment, by its own name", 404, 409, 501)
	drop.Method = http.MethodDelete
	huma.Register(api, drop, s.dropAsOf)
}

const kindAsOf = "as-of"

// asofDetail is the detail of the job that makes a view. It is replaced, never changed.
type asofDetail struct {
	name, at, checkpoint string
	result               *wire.FrozenStatus
}

func (s *asofRoutes) startAsOf(ctx context.Context, in *asofInput) (*jobResponse[wire.AsofBody], error) {
	v, err := s.views.Following(in.View, "read as of another moment")
	if err != nil {
		return nil, err
	}
	if s.asof == nil {
		return nil, route.NewProblem(route.CodeNotConfigured, "this server cannot make views as of moments")
	}
	moment, err := asof.ParseMoment(in.At)
	if err != nil {
		return nil, route.BadQuery("at", in.At, "%v", err)
	}
	if s.views.Get(in.Into) != nil {
		return nil, route.NewProblem(route.CodeViewExists, "there is a view %s already", in.Into)
	}
	plan, err := s.asof.Plan(ctx, v.Definition, moment, in.Into)
	if err != nil {
		return nil, s.asofProblem(ctx, in, err)
	}
	j, started := s.jobs.start(s.asofPlan(plan))
	if !started {
		return nil, route.NewProblem(route.CodeJobRunning, "another view as of a moment is being made of view %s; see /v1/views/%s/asof", v.Name(), v.Name())
	}
	return &jobResponse[wire.AsofBody]{Location: "/v1/views/" + v.Name() + "/asof", Body: asofState(j)}, nil
}

// asofPlan returns the job that makes a view and serves it when it is complete.
func (s *asofRoutes) asofPlan(plan *asof.Plan) jobPlan {
	detail := asofDetail{name: plan.Name, at: plan.Moment.String(), checkpoint: plan.Checkpoint().Name()}
	return jobPlan{
		kind: kindAsOf, subject: plan.View.Name(), unit: string(asof.Restoring), detail: detail,
		run: func(ctx context.Context, j *job) error {
			made, err := s.asof.Make(ctx, plan, func(p asof.Progress) {
				j.count(string(p.Phase))
				j.progress(p.Done, p.Total)
			})
			if err != nil {
				return err
			}
			v, err := reads.NewFrozen(made)
			if err != nil {
				return err
			}
			if err := s.views.Put(v); err != nil {
				return err
			}
			detail.result, detail.checkpoint = new(wire.FrozenStatusOf(&made.Record)), made.Checkpoint
			j.change(func(any) any { return detail })
			return nil
		},
	}
}

func asofState(j *job) wire.AsofBody {
	status, detail := j.snapshot()
	d := detail.(asofDetail)
	return wire.AsofBody{
		View: status.Subject, Name: d.name, At: d.at, Checkpoint: d.checkpoint, State: status.State, Started: status.Started,
		Finished: status.Finished, Unit: status.Unit, Done: status.Done, Total: status.Total, Result: d.result, Error: status.Error,
	}
}

func (s *asofRoutes) getAsOf(_ context.Context, in *route.ViewInput) (*jobResponse[wire.AsofBody], error) {
	v, err := s.views.Find(in.View)
	if err != nil {
		return nil, err
	}
	j := s.jobs.get(kindAsOf, v.Name())
	if j == nil {
		return nil, route.NewProblem(route.CodeJobNotFound, "no view as of a moment was made of view %s since the daemon was started", v.Name())
	}
	return &jobResponse[wire.AsofBody]{Body: asofState(j)}, nil
}

func (s *asofRoutes) dropAsOf(ctx context.Context, in *route.ViewInput) (*dropOutput, error) {
	if s.asof == nil {
		return nil, route.NewProblem(route.CodeNotConfigured, "this server has no views as of moments")
	}
	if v := s.views.Get(in.View); v != nil && v.Frozen() == nil {
		return nil, route.NewProblem(route.CodeConflict, "view %s is declared in the configuration and follows the source; only views as of a moment can be dropped", in.View)
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.MaxWait)
	defer cancel()
	err := s.asof.Drop(ctx, in.View, func() { s.views.Drop(in.View) })
	switch {
	case errors.Is(err, asof.ErrUnknown):
		return nil, route.NewProblem(route.CodeViewNotFound, "%v", err)
	case errors.Is(err, asof.ErrBusy):
		return nil, route.NewProblem(route.CodeJobRunning, "%v; try again when that has ended", err).RetryAfter(time.Second)
	case err != nil:
		s.log.Warn("view as of a moment not removed", "view", in.View, "error", err)
		return nil, route.NewProblem(route.CodeUnavailable, "view %s is no longer served, but its documents could not be removed from the sinks; "+
			"try again, or they are removed at the next start", in.View).RetryAfter(time.Second)
	}
	out := &dropOutput{}
	out.Body.Dropped = in.View
	return out, nil
}

// asofProblem returns the problem for a view that cannot be created as of the requested moment.
func (s *asofRoutes) asofProblem(ctx context.Context, in *asofInput, err error) error {
	switch {
	case ctx.Err() != nil:
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	case errors.Is(err, asof.ErrUnavailable):
		return route.NewProblem(route.CodeHistoryUnavailable, "%v", err)
	case errors.Is(err, asof.ErrFuture):
		return route.BadQuery("at", in.At, "%v", err)
	case errors.Is(err, asof.ErrName):
		return route.NewProblem(route.CodeConflict, "%v", err)
	}
	s.log.Warn("view as of a moment not planned", "view", in.View, "at", in.At, "error", err)
	return route.NewProblem(route.CodeUnavailable, "journal or archive cannot be read now; see the log").RetryAfter(time.Second)
}
