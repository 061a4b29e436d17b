package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/journal"
)

// ProjectorInput names a projector.
type ProjectorInput struct {
	Projector string `path:"projector" doc:"Name of the projector." example:"order_summary.search"`
}

type replayInput struct {
	ProjectorInput
	From   string `query:"from" format:"position" required:"true" maxLength:"96" doc:"The first event to apply again: its offset, or the position (0/16B3748) or time (2026-01-31T12:00:00Z) of the first commit." example:"0"`
	To     string `query:"to" format:"position" minLength:"1" maxLength:"96" doc:"The last event to apply again: its offset, or the position or time of the last commit. Default: the journal's end."`
	DryRun bool   `query:"dry_run" doc:"Count events and documents, write nothing."`
}

func (s *eventRoutes) registerReplay(api huma.API) {
	const path = "/v1/projectors/{projector}/replay"
	start := route.Start("start-replay", path, "projectors", "Apply stored events of the journal again with one projector", 404, 409, 410)
	huma.Register(api, start, s.startReplay)
	huma.Register(api, route.Get("get-replay", path, "projectors", "Read the progress of the latest replay", 404), s.getReplay)
}

func (s *eventRoutes) startReplay(ctx context.Context, in *replayInput) (*jobResponse[wire.ReplayBody], error) {
	p, err := s.views.Projector(in.Projector)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	what, err := s.replayRange(ctx, in)
	if err != nil {
		return nil, err
	}
	j, started := s.jobs.start(replayPlan(in.Projector, p, what))
	if !started {
		return nil, route.NewProblem(route.CodeJobRunning, "a replay through %s is under way; see %s", in.Projector, replayPath(in.Projector))
	}
	return &jobResponse[wire.ReplayBody]{Location: replayPath(in.Projector), Body: replayState(j)}, nil
}

func replayPath(projector string) string { return "/v1/projectors/" + projector + "/replay" }

func (s *eventRoutes) getReplay(_ context.Context, in *ProjectorInput) (*jobResponse[wire.ReplayBody], error) {
	if _, err := s.views.Projector(in.Projector); err != nil {
		return nil, err
	}
	j := s.jobs.get(kindReplay, in.Projector)
	if j == nil {
		return nil, route.NewProblem(route.CodeJobNotFound, "no replay through %s was started since the daemon was started", in.Projector)
	}
	return &jobResponse[wire.ReplayBody]{Body: replayState(j)}, nil
}

// replayRange reads from= and to=. It refuses events that the journal no longer has before anything is started.
func (s *eventRoutes) replayRange(ctx context.Context, in *replayInput) (what projectors.ReplayRange, err error) {
	what.DryRun, what.Since, what.Until = in.DryRun, asTime(in.From), asTime(in.To)
	if what.From, err = s.replayFrom(ctx, in.From); err == nil {
		err = s.journal.Retains(what.From)
	}
	if err != nil {
		return what, s.replayProblem(ctx, "from", in.From, err)
	}
	if in.To == "" {
		return what, nil
	}
	if what.To, err = s.replayTo(ctx, in.To); err != nil {
		return what, s.replayProblem(ctx, "to", in.To, err)
	}
	if what.To == 0 || what.To+1 < what.From {
		return what, route.BadQuery("to", in.To, "the range ends before it begins")
	}
	return what, nil
}

// asTime parses a bound that is given as a time. It returns the zero time for any other bound.
func asTime(text string) time.Time {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return time.Time{}
	}
	return t.Truncate(time.Microsecond)
}

// replayFrom returns the offset of the first event at or after an offset, position or time.
func (s *eventRoutes) replayFrom(ctx context.Context, from string) (event.Offset, error) {
	if from == "" {
		return 0, route.BadQuery("from", from, "want an offset, a position, or a time")
	}
	offset, err := s.seek(ctx, from)
	if c, isEvent := parseCursor(from); err != nil || isEvent && !c.All {
		return offset, err
	}
	return offset + 1, nil
}

// replayTo returns the offset of the last event at or before an offset, position or time.
func (s *eventRoutes) replayTo(ctx context.Context, to string) (event.Offset, error) {
	if lsn, err := route.ParseLSN(to); err == nil {
		return s.journal.SeekLSN(ctx, lsn+1)
	}
	if t, err := time.Parse(time.RFC3339Nano, to); err == nil {
		return s.journal.SeekTime(ctx, t.Add(time.Microsecond))
	}
	return s.seek(ctx, to)
}

// replayProblem returns the problem of a range that cannot be read.
func (s *eventRoutes) replayProblem(ctx context.Context, name, value string, err error) error {
	if already, ok := errors.AsType[*route.Problem](err); ok {
		for _, detail := range already.Errors {
			detail.Location = "query." + name
		}
		return already
	}
	if !errors.Is(err, journal.ErrTrimmed) {
		return s.journalProblem(ctx, value, err)
	}
	hole := ""
	if trimmed, ok := errors.AsType[*journal.TrimmedError](err); ok && trimmed.ArchiveLast != 0 {
		hole = fmt.Sprintf("; the archive has batches %d to %d, but not those from there to %d, where the journal begins",
			trimmed.ArchiveFirst, trimmed.ArchiveLast, trimmed.First)
	}
	oldest, found, err := s.journal.Oldest(ctx)
	switch {
	case err != nil:
		return s.journalProblem(ctx, value, err)
	case !found:
		return route.NewProblem(route.CodeHistoryUnavailable, "the events of %s are no longer retained; the journal has no events%s", value, hole)
	}
	return route.NewProblem(route.CodeHistoryUnavailable, "the events of %s are no longer retained; the oldest event: %s%s", value, oldest, hole)
}

const kindReplay = "replay"

// replayDetail is the detail of the job of a replay.
type replayDetail struct {
	dryRun bool
	result projectors.ReplayResult
	err    string
}

// replayState returns the progress of a replay.
func replayState(j *job) wire.ReplayBody {
	status, detail := j.snapshot()
	d := detail.(replayDetail)
	r := d.result
	return wire.ReplayBody{
		Projector: status.Subject, State: status.State, DryRun: d.dryRun, Started: status.Started, Finished: status.Finished,
		From: r.From, To: r.To, Batches: r.Batches, BatchesTotal: r.BatchesTotal, Events: r.Events, Touching: r.Touching,
		Documents: r.Documents, Deleted: r.Deleted, Parked: r.Parked, Reconciled: r.Reconciled, Error: d.err,
	}
}

// replayPlan returns the job that runs a range again through a projector.
func replayPlan(name string, p reads.Replayer, what projectors.ReplayRange) jobPlan {
	asked := replayDetail{dryRun: what.DryRun, result: projectors.ReplayResult{From: what.From, To: what.To}}
	return jobPlan{
		kind: kindReplay, subject: name, unit: "batches", detail: asked,
		run: func(ctx context.Context, j *job) error {
			result, err := p.Replay(ctx, what, func(sofar projectors.ReplayResult) { j.replayed(sofar, nil) })
			j.replayed(result, err)
			return err
		},
	}
}

// replayed sets the progress of a replay, and the error if it has failed.
func (j *job) replayed(result projectors.ReplayResult, err error) {
	j.change(func(detail any) any {
		d := detail.(replayDetail)
		result.From = d.result.From
		result.To = cmp.Or(result.To, d.result.To)
		d.result = result
		switch {
		case errors.Is(err, projectors.ErrNotRunning):
			d.err = "the projector is not running, or has no live generation yet; see: lanternist status"
		case err != nil:
			d.err = err.Error()
		}
		return d
	})
	j.progress(result.Batches, result.BatchesTotal)
}
