package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors/verify"
)

// Verify compares a view's documents in all its sinks with what they should be. See verify.Run.
type Verify func(ctx context.Context, view string, o verify.Options, progress func(verify.Progress)) (*verify.Result, error)

type verifyInput struct {
	route.ViewInput
	Against string `query:"against" enum:"mirror,source" default:"mirror" doc:"What documents are compared with: the mirror, or a new copy of the view's tables from the source."`
	Sample  int    `query:"sample" minimum:"0" maximum:"1000000" doc:"How many rows of the root table are compared, chosen at random. Default: all rows, and also documents that should not exist."`
	Seed    uint64 `query:"seed" doc:"Chooses the sample. Default: at random."`
	Repair  bool   `query:"repair" doc:"Correct wrong documents: write them again, or delete them."`
	Rate    int    `query:"rate" minimum:"0" maximum:"10000000" doc:"Documents per second, at most. 0 or none: as many as live changes allow."`
}

func (s *viewRoutes) registerVerify(api huma.API) {
	start := route.Start("start-verify", "/v1/views/{view}/verify", "views", "Compare the documents in all sinks with what they should be", 404, 409, 501)
	huma.Register(api, start, s.startVerify)
	stop := route.Get("stop-verify", "/v1/views/{view}/verify", "views", "Stop the running comparison", 404)
	stop.Method = http.MethodDelete
	huma.Register(api, stop, s.stopVerify)
	huma.Register(api, route.Get("get-verify", "/v1/views/{view}/verify", "views", "Read the progress and the result of the latest comparison", 404), s.getVerify)
}

func (s *viewRoutes) startVerify(_ context.Context, in *verifyInput) (*jobResponse[wire.VerifyBody], error) {
	v, err := s.views.Following(in.View, "compared with what the source has now")
	if err != nil {
		return nil, err
	}
	if s.verify == nil {
		return nil, route.NewProblem(route.CodeNotConfigured, "this server cannot compare documents")
	}
	o := verify.Options{Against: verify.Against(in.Against), Sample: in.Sample, Seed: in.Seed, Repair: in.Repair, Rate: in.Rate}
	j, started := s.jobs.start(s.verifyPlan(v.Name(), o))
	if !started {
		return nil, route.NewProblem(route.CodeJobRunning, "view %s is being verified; see /v1/views/%s/verify", v.Name(), v.Name())
	}
	return &jobResponse[wire.VerifyBody]{Location: "/v1/views/" + v.Name() + "/verify", Body: verifyState(j)}, nil
}

func (s *viewRoutes) getVerify(_ context.Context, in *route.ViewInput) (*jobResponse[wire.VerifyBody], error) {
	j, err := s.verification(in)
	if err != nil {
		return nil, err
	}
	return &jobResponse[wire.VerifyBody]{Body: verifyState(j)}, nil
}

func (s *viewRoutes) stopVerify(ctx context.Context, in *route.ViewInput) (*jobResponse[wire.VerifyBody], error) {
	j, err := s.verification(in)
	if err != nil {
		return nil, err
	}
	j.cancel(errVerifyStopped)
	select {
	case <-j.ended:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	return &jobResponse[wire.VerifyBody]{Body: verifyState(j)}, nil
}

func (s *viewRoutes) verification(in *route.ViewInput) (*job, error) {
	v, err := s.views.Find(in.View)
	if err != nil {
		return nil, err
	}
	j := s.jobs.get(kindVerify, v.Name())
	if j == nil {
		return nil, route.NewProblem(route.CodeJobNotFound, "view %s was not verified since the daemon was started", v.Name())
	}
	return j, nil
}

const kindVerify = "verify"

var errVerifyStopped = errors.New("stopped by request")

// verifyDetail is the detail of the job of a comparison. The result is never modified.
type verifyDetail struct {
	progress verify.Progress
	result   *verify.Result
}

// verifyState returns the progress of a comparison.
func verifyState(j *job) wire.VerifyBody {
	status, detail := j.snapshot()
	d := detail.(verifyDetail)
	return wire.VerifyBody{
		View: status.Subject, State: status.State, Started: status.Started, Finished: status.Finished,
		Progress: d.progress, Result: d.result, Error: status.Error,
	}
}

// verifyPlan returns the job that compares the documents of a view.
func (s *viewRoutes) verifyPlan(view string, o verify.Options) jobPlan {
	return jobPlan{
		kind: kindVerify, subject: view, unit: "documents", detail: verifyDetail{},
		phase: func(detail any) string { return string(detail.(verifyDetail).progress.Phase) },
		run: func(ctx context.Context, j *job) error {
			result, err := s.verify(ctx, view, o, func(p verify.Progress) {
				j.change(func(any) any { return verifyDetail{progress: p} })
				j.count(verifyUnit(p.Phase))
				j.progress(p.Done, p.Total)
			})
			j.change(func(detail any) any { return verifyDetail{detail.(verifyDetail).progress, result} })
			return err
		},
	}
}

// verifyUnit returns what is counted in a phase.
func verifyUnit(p verify.Phase) string {
	if p == verify.Copying {
		return "rows"
	}
	return "documents"
}
