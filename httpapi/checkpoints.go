package httpapi

import (
	"context"
	"log/slog"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/mirror/copies"
)

// checkpointRoutes lists and makes copies of the mirror.
type checkpointRoutes struct {
	cfg    *route.Config
	jobs   *jobs
	keeper *copies.Keeper // nil without an archive
	log    *slog.Logger
}

const (
	kindCheckpoint = "checkpoint"
	mirrorSubject  = "mirror"
)

func (s *checkpointRoutes) registerCheckpoints(api huma.API) {
	const path = "/v1/mirror/checkpoints"
	huma.Register(api, route.Get("list-checkpoints", path, "operation", "List the stored copies of the mirror", 501, 503), s.listCheckpoints)
	start := route.Start("make-checkpoint", path, "operation", "Make a copy of the mirror now, and store it", 409, 501)
	huma.Register(api, start, s.makeCheckpoint)
	huma.Register(api, route.Get("get-checkpoint", path+"/making", "operation", "Read the progress of the latest copy of the mirror", 404),
		func(context.Context, *struct{}) (*response[wire.CheckpointBody], error) {
			j := s.jobs.get(kindCheckpoint, mirrorSubject)
			if j == nil {
				return nil, route.NewProblem(route.CodeJobNotFound, "no checkpoint was requested since the daemon was started")
			}
			return &response[wire.CheckpointBody]{Body: checkpointState(j)}, nil
		})
}

func checkpointState(j *job) wire.CheckpointBody {
	status, detail := j.snapshot()
	result, _ := detail.(*wire.CheckpointStatus)
	return wire.CheckpointBody{Job: status, Result: result}
}

func noArchive() *route.Problem {
	return route.NewProblem(route.CodeNotConfigured, "no archive is configured, so mirror checkpoints cannot be stored; add: archive: {url: file://data/archive}")
}

func (s *checkpointRoutes) listCheckpoints(ctx context.Context, _ *struct{}) (*response[wire.CheckpointsBody], error) {
	if s.keeper == nil {
		return nil, noArchive()
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.MaxWait)
	defer cancel()
	list, err := s.keeper.List(ctx)
	if err != nil {
		s.log.Warn("mirror checkpoints not listed", "error", err)
		return nil, route.NewProblem(route.CodeUnavailable, "the archive cannot be read now; see the log").RetryAfter(time.Second)
	}
	out := &response[wire.CheckpointsBody]{Body: wire.CheckpointsBody{Checkpoints: []wire.CheckpointStatus{}}}
	for _, m := range list.Manifests {
		out.Body.Checkpoints = append(out.Body.Checkpoints, wire.CheckpointStatusOf(m))
	}
	for _, d := range list.Damaged {
		out.Body.Damaged = append(out.Body.Damaged, d.Error())
	}
	return out, nil
}

func (s *checkpointRoutes) makeCheckpoint(context.Context, *struct{}) (*response[wire.CheckpointBody], error) {
	if s.keeper == nil {
		return nil, noArchive()
	}
	j, started := s.jobs.start(jobPlan{
		kind: kindCheckpoint, subject: mirrorSubject, unit: "bytes",
		run: func(ctx context.Context, j *job) error {
			stored, err := s.keeper.Make(ctx, j.progress)
			if err == nil {
				j.change(func(any) any { return new(wire.CheckpointStatusOf(stored.Manifest)) })
			}
			return err
		},
	})
	if !started {
		return nil, route.NewProblem(route.CodeJobRunning, "a checkpoint is being made; see /v1/mirror/checkpoints/making")
	}
	return &response[wire.CheckpointBody]{Body: checkpointState(j)}, nil
}

// checkpoints returns what is known about the copies, or nil if no archive is configured.
func (s *Server) checkpoints() *wire.CheckpointsStatus {
	if s.parts.Checkpoints == nil {
		return nil
	}
	k := s.parts.Checkpoints.Status()
	status := &wire.CheckpointsStatus{Error: k.Error}
	if k.Last != nil {
		status.Last = new(wire.CheckpointStatusOf(k.Last))
	}
	return status
}
