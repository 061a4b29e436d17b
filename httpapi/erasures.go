package httpapi

import (
	"context"
	"errors"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/store/privacy"
)

// erasureRoutes answers requests to erase subjects.
type erasureRoutes struct {
	erasures *erasure.Service
	jobs     *jobs
}

type erasureInput struct {
	Kind   string `query:"kind" required:"true" maxLength:"128" doc:"The kind of subject: a name in privacy.subjects of the configuration." example:"customer"`
	ID     string `query:"id" required:"true" maxLength:"1024" doc:"The subject's id, as the source writes it." example:"42"`
	DryRun bool   `query:"dry_run" doc:"Report what would be erased, and erase nothing."`
}

func (s *erasureRoutes) registerErasures(api huma.API) {
	const path = "/v1/erasures"
	start := route.Start("start-erasure", path, "operation", "Make the stored data of a subject unreadable", 409, 422, 501)
	huma.Register(api, start, s.startErasure)
	huma.Register(api, route.Get("get-erasure", path, "operation", "Read the progress and the result of the latest erasure", 404), s.getErasure)
}

// The jobs of all erasures have the same kind and subject. So only one runs at a time, and no log says whose data is
// erased.
const (
	kindErasure     = "erasure"
	erasureSubjects = "subjects"
)

// erasureDetail is the detail of the job that erases a subject. It is replaced, never changed.
type erasureDetail struct {
	who    privacy.Subject
	dryRun bool
	report *erasure.Report // when it is done
}

func (s *erasureRoutes) startErasure(ctx context.Context, in *erasureInput) (*jobResponse[wire.Erasure], error) {
	if s.erasures == nil {
		return nil, route.NewProblem(route.CodeNotConfigured, "the configuration has no privacy section, which declares what is personal; see docs/operation/privacy.md")
	}
	detail := erasureDetail{who: privacy.Subject{Kind: in.Kind, ID: in.ID}, dryRun: in.DryRun}
	if err := s.erasures.Check(ctx, detail.who); errors.Is(err, privacy.ErrUnknownKind) {
		return nil, route.BadQuery("kind", in.Kind, "%v", err)
	} else if err != nil {
		return nil, err
	}
	j, started := s.jobs.start(jobPlan{
		kind: kindErasure, subject: erasureSubjects, unit: "batches", detail: detail,
		run: func(ctx context.Context, j *job) error {
			do := s.erasures.Erase
			if detail.dryRun {
				do = s.erasures.Find
			}
			report, err := do(ctx, detail.who, j.progress)
			j.change(func(any) any {
				done := detail
				done.report = report
				return done
			})
			return err
		},
	})
	if !started {
		return nil, route.NewProblem(route.CodeJobRunning, "%v; see /v1/erasures", erasure.ErrBusy).RetryAfter(time.Second)
	}
	return &jobResponse[wire.Erasure]{Location: "/v1/erasures", Body: erasureState(j)}, nil
}

func (s *erasureRoutes) getErasure(context.Context, *struct{}) (*jobResponse[wire.Erasure], error) {
	j := s.jobs.get(kindErasure, erasureSubjects)
	if j == nil {
		return nil, route.NewProblem(route.CodeJobNotFound, "no erasure was requested since the daemon was started")
	}
	return &jobResponse[wire.Erasure]{Body: erasureState(j)}, nil
}

func erasureState(j *job) wire.Erasure {
	status, detail := j.snapshot()
	d := detail.(erasureDetail)
	e := wire.Erasure{
		Kind: d.who.Kind, ID: d.who.ID, DryRun: d.dryRun, State: status.State, Started: status.Started, Finished: status.Finished,
		Batches: status.Done, BatchesTotal: status.Total, Error: status.Error,
	}
	if d.report == nil {
		return e
	}
	e.Keys = d.report.Keys
	for _, found := range d.report.Stores {
		store := wire.ErasureStore{Store: found.Store, Left: found.Left}
		for _, c := range found.Counts {
			store.Counts = append(store.Counts, wire.ErasureCount{What: c.What, Count: c.N})
		}
		e.Stores = append(e.Stores, store)
	}
	return e
}
