package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/views/plan"
)

// changeRoutes answers requests for the deployment, and applies a changed configuration.
type changeRoutes struct {
	changes Changes
	jobs    *jobs
	log     *slog.Logger

	starting sync.Mutex // held while a change replaces the running one
}

// Changes is what the API needs of a daemon whose configuration may change while it runs.
type Changes interface {
	// Deployed returns the current deployment.
	Deployed() *plan.Deployment
	// Prepare reads the configuration again and returns the change that it asks for. It changes nothing. If the
	// configuration has problems, the error is a RefusedError that lists all of them.
	Prepare(ctx context.Context, o plan.Options) (*Change, error)
}

// Change is a planned change of the deployment, ready to be carried out.
type Change struct {
	Plan *plan.Plan
	File string // the absolute path of the configuration that was read; optional
	// Begin is called before Run, and before the request is answered. It must return soon. After an error, Run is not
	// called. Optional.
	Begin func(ctx context.Context) error
	// Run carries out the plan. If it ended early, the next Prepare and Run continue where it stopped.
	Run func(ctx context.Context, steps func([]wire.Step)) error
}

// RefusedError lists every reason why a configuration cannot be applied.
type RefusedError struct {
	Problems []string
}

func (e *RefusedError) Error() string { return strings.Join(e.Problems, "\n") }

// errApplyReplaced ends the job of a change that a later one has replaced.
var errApplyReplaced = errors.New("replaced by a later apply")

// errPartlyApplied is wrapped by an error of Change.Begin, which may have changed something before it failed.
var errPartlyApplied = errors.New("a part of the change may be in force; apply again")

type applyInput struct {
	DryRun   bool `query:"dry_run" doc:"Only return the plan, and change nothing."`
	Prepare  bool `query:"prepare" doc:"Only build what a later apply needs, and change nothing for readers."`
	KeepData bool `query:"keep_data" doc:"Keep the documents of removed views in the sinks, and the positions of removed processes."`

	DeleteBacklog string `query:"delete_backlog" maxLength:"4096" doc:"Delete the messages and positions of these relays and queues, which the configuration must not have: queue.work,relay.hook."`

	AllowMissing bool `query:"allow_missing" doc:"Promote new generations even if they lack documents of the live ones because these are dead letters."`
}

type applyOutput struct {
	Status   int
	Location string `header:"Location" doc:"Where to read the progress."`
	Body     wire.ApplyBody
}

func (s *changeRoutes) registerApply(api huma.API) {
	huma.Register(api, route.Get("get-deployment", "/v1/deployment", "operation", "Read what is deployed: tables, views, consumers, processes and settings", 501), s.getDeployment)
	start := route.Start("start-apply", "/v1/apply", "operation", "Read the configuration again and apply its changes to tables, views, consumers and processes", 409, 422, 501)
	huma.Register(api, start, s.startApply)
	huma.Register(api, route.Get("get-apply", "/v1/apply", "operation", "Read the progress of the latest change", 404), s.getApply)
}

func (s *changeRoutes) getDeployment(context.Context, *struct{}) (*response[*plan.Deployment], error) {
	if s.changes == nil {
		return nil, route.NewProblem(route.CodeNotConfigured, "this server does not support changes of its configuration")
	}
	return &response[*plan.Deployment]{Body: s.changes.Deployed()}, nil
}

func (s *changeRoutes) startApply(ctx context.Context, in *applyInput) (*applyOutput, error) {
	if s.changes == nil {
		return nil, route.NewProblem(route.CodeNotConfigured, "this server does not support changes of its configuration")
	}
	if in.Prepare && (in.KeepData || in.AllowMissing || in.DeleteBacklog != "") {
		return nil, route.NewProblem(route.CodeInvalidRequest, "prepare removes and promotes nothing; give keep_data, allow_missing and delete_backlog to the apply that follows it")
	}
	body, err := s.apply(ctx, plan.Options{KeepData: in.KeepData, AllowMissing: in.AllowMissing, DeleteBacklogs: in.DeleteBacklog, Prepare: in.Prepare}, in.DryRun)
	var refused *RefusedError
	switch {
	case errors.Is(err, errNoBacklog):
		return nil, route.NewProblem(route.CodeInvalidRequest, "nothing was changed: %v", err)
	case errors.As(err, &refused):
		noun := "problems"
		if len(refused.Problems) == 1 {
			noun = "problem"
		}
		p := route.NewProblem(route.CodeInvalidConfiguration, "nothing was changed: the configuration has %d %s", len(refused.Problems), noun)
		for _, text := range refused.Problems {
			p.Errors = append(p.Errors, &huma.ErrorDetail{Location: "configuration", Message: text})
		}
		return nil, p
	case errors.Is(err, errPartlyApplied):
		s.log.Error("configuration not applied", "error", err)
		return nil, route.NewProblem(route.CodeUnavailable, "%v", err).RetryAfter(time.Second)
	case errors.Is(err, errServerStops):
		return nil, route.NewProblem(route.CodeConflict, "nothing was changed: %v", err)
	case err != nil:
		s.log.Error("configuration not read", "error", err)
		return nil, route.NewProblem(route.CodeUnavailable, "nothing was changed: %v", err).RetryAfter(time.Second)
	case in.DryRun:
		return &applyOutput{Status: http.StatusOK, Body: *body}, nil
	}
	return &applyOutput{Status: http.StatusAccepted, Location: "/v1/apply", Body: *body}, nil
}

func (s *changeRoutes) getApply(context.Context, *struct{}) (*applyOutput, error) {
	j := s.jobs.get(kindApply, applySubject)
	if j == nil {
		return nil, route.NewProblem(route.CodeJobNotFound, "no change was applied since the daemon was started")
	}
	return &applyOutput{Status: http.StatusOK, Body: applyState(j)}, nil
}

const (
	kindApply    = "apply"
	applySubject = "configuration"
)

// Apply reads the configuration again and starts to apply what has changed. It does not wait for completion. It
// replaces a running change. After an error nothing was started. The error is a RefusedError if the configuration has
// problems. It logs the warnings of the plan, and the settings that need a restart.
func (s *Server) Apply(ctx context.Context, o plan.Options) error {
	if s.changes.changes == nil {
		return errors.New("this server does not support changes of its configuration")
	}
	body, err := s.changes.apply(ctx, o, false)
	if err != nil {
		return err
	}
	for _, setting := range body.Plan.Restart {
		s.changes.log.Warn("changed setting needs a restart", "setting", setting.Name, "configured", setting.Configured, "now", setting.Deployed)
	}
	for _, warning := range body.Plan.Warnings {
		s.changes.log.Warn(warning)
	}
	return nil
}

func (s *changeRoutes) apply(ctx context.Context, o plan.Options, dryRun bool) (*wire.ApplyBody, error) {
	if !dryRun {
		s.starting.Lock()
		defer s.starting.Unlock()
	}
	earlier := s.jobs.get(kindApply, applySubject)
	if earlier != nil {
		// A running change with KeepData may not have reached all its views yet, so the new one inherits it.
		was := applyState(earlier)
		o.KeepData = o.KeepData || was.State == string(wire.JobRunning) && was.Plan.KeepData
	}
	change, err := s.changes.Prepare(ctx, o)
	if err != nil {
		return nil, err
	}
	if err := checkDeletions(change.Plan); err != nil {
		return nil, err
	}
	if dryRun {
		return &wire.ApplyBody{State: "planned", File: change.File, Plan: change.Plan, Steps: []wire.Step{}}, nil
	}
	if change.Begin != nil {
		if err := change.Begin(ctx); err != nil {
			return nil, fmt.Errorf("%w: %w", errPartlyApplied, err)
		}
	}
	replaces := replaceApply(earlier)
	j, started := s.jobs.start(jobPlan{
		kind: kindApply, subject: applySubject, unit: "steps", detail: applyDetail{change.File, change.Plan, []wire.Step{}, replaces},
		run: func(ctx context.Context, j *job) error {
			return change.Run(ctx, func(steps []wire.Step) {
				j.change(func(any) any { return applyDetail{change.File, change.Plan, steps, replaces} })
				done, retrying := int64(0), ""
				for _, s := range steps {
					if s.Retrying != "" {
						retrying = cmp.Or(retrying, s.Subject+": "+s.Retrying)
					}
					if s.State == wire.StepDone {
						done++
					}
				}
				j.progress(done, int64(len(steps)))
				j.retrying(retrying)
			})
		},
	})
	if !started {
		return nil, errServerStops
	}
	body := applyState(j)
	return &body, nil
}

// replaceApply cancels the job of a change, which may be nil. It returns the job's start time if it was unfinished.
func replaceApply(j *job) time.Time {
	if j == nil || j.status().State != wire.JobRunning {
		return time.Time{}
	}
	j.cancel(errApplyReplaced)
	<-j.ended
	if status := j.status(); status.State != wire.JobDone {
		return status.Started
	}
	return time.Time{}
}

// applyDetail is the detail of the job that applies a change. It is replaced as a whole.
type applyDetail struct {
	file     string
	plan     *plan.Plan
	steps    []wire.Step
	replaces time.Time
}

func applyState(j *job) wire.ApplyBody {
	status, detail := j.snapshot()
	d := detail.(applyDetail)
	return wire.ApplyBody{
		State: string(status.State), Started: status.Started, Finished: status.Finished, Plan: d.plan, Steps: d.steps, Error: status.Error,
		File: d.file, Replaces: d.replaces,
	}
}
