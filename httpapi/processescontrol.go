package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

type askInstanceInput struct {
	InstancePath
	Body wire.InstanceRequest
}

type askedInstance struct {
	EventID uuid.UUID `json:"event_id" doc:"The cause of the resulting events in the history."`
}

type pauseCallsInput struct {
	Name string `path:"name" maxLength:"64" doc:"The process or service."`
	Body *struct {
		Why string `json:"why,omitempty" maxLength:"1000"`
	}
}

type pausedCalls struct {
	Paused bool `json:"paused"`
}

type purgeInstancesInput struct {
	ProcessPath
	Body struct {
		Older string `json:"older" maxLength:"32" doc:"How long ago an instance must have ended, such as 90d."`
	}
}

func (r *processRoutes) registerControl(g *sqlRoutes) {
	for action, summary := range map[string]string{
		"resume": "Let a stuck instance try again", "skip": "Continue an instance without a step or its undo",
		"undo": "Undo the steps of an instance", "cancel": "End an instance without undoing anything",
	} {
		op := g.operation(action+"-instance", http.MethodPost, processPath+"/{key}/"+action, summary, 404, 409)
		op.DefaultStatus = http.StatusAccepted
		sqlRoute(g, op, func(ctx context.Context, in *askInstanceInput) (askedInstance, error) {
			id, err := r.Executor.Ask(ctx, in.Name, in.Key, in.Body.EventID, process.Asked{Action: action, Step: in.Body.Step, Why: in.Body.Why, By: in.Body.By})
			return askedInstance{id}, err
		})
	}
	r.registerPause(g, executor.KindProcess, processPath)
	r.registerPause(g, executor.KindService, "/v1/process-services/{name}")
	sqlRoute(g, g.operation("purge-instances", http.MethodPost, processPath+"/purge", "Delete the events of ended instances", 404), r.purge)
}

func (r *processRoutes) registerPause(g *sqlRoutes, kind, path string) {
	sqlRoute(g, g.operation("pause-"+kind, http.MethodPost, path+"/pause", "Stop the calls of a "+kind, 404),
		func(ctx context.Context, in *pauseCallsInput) (pausedCalls, error) {
			why := ""
			if in.Body != nil {
				why = in.Body.Why
			}
			return pausedCalls{true}, r.Executor.Pause(ctx, kind, in.Name, why)
		})
	sqlRoute(g, g.operation("continue-"+kind, http.MethodPost, path+"/continue", "End the pause of a "+kind, 404),
		func(ctx context.Context, in *pauseCallsInput) (pausedCalls, error) {
			return pausedCalls{false}, r.Executor.Continue(ctx, kind, in.Name)
		})
}

func (r *processRoutes) purge(ctx context.Context, in *purgeInstancesInput) (wire.PurgedInstances, error) {
	older, err := yamlfile.ParseDuration(in.Body.Older)
	if err != nil {
		return wire.PurgedInstances{}, route.NewProblem(route.CodeInvalidRequest, "older: %v", err)
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second) // less than the command waits for an answer
	defer cancel()
	purged, err := r.Executor.Purge(ctx, in.Name, time.Now().Add(-older))
	if purged > 0 && errors.Is(err, context.DeadlineExceeded) {
		return wire.PurgedInstances{Purged: purged, More: true}, nil
	}
	return wire.PurgedInstances{Purged: purged}, err
}
