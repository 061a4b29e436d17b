package httpapi

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors"
)

// Kinds of work that the server observes, but does not start.
const (
	kindLoad     = "load"          // of tables, into the mirror
	kindBuild    = "build"         // of a projector's generation
	kindExisting = "existing-rows" // that are sent to a relay or a queue
)

// loadSubject is the subject of a load: all tables that are loaded now.
const loadSubject = "tables"

type jobsBody struct {
	Jobs []wire.Job `json:"jobs" doc:"In the order in which they began."`
}

func (s *Server) registerJobs(api huma.API) {
	huma.Register(api, route.Get("list-jobs", "/v1/jobs", "operation", "List the running jobs, and the latest finished job of each kind and subject"),
		func(ctx context.Context, _ *struct{}) (*response[jobsBody], error) {
			all := s.Jobs()
			missing := reads.AskHolders(ctx, s.node, "/v1/jobs", func(_ []string, other *jobsBody) { all = append(all, other.Jobs...) })
			if err := reads.Incomplete(missing); err != nil {
				return nil, err
			}
			sortJobs(all)
			return &response[jobsBody]{Body: jobsBody{Jobs: all}}, nil
		})
}

// Jobs returns all long-running work: jobs that were started here, the first load, existing rows, and generations
// that projectors build without a request to the API. It does no I/O.
func (s *Server) Jobs() []wire.Job {
	s.watch.look(s)
	all := append(s.jobs.list(), s.watch.list()...)
	sortJobs(all)
	return all
}

// watch records the work of other components, from the progress that they report. It is safe for concurrent use.
type watch struct {
	mu   sync.Mutex
	seen map[jobName]*watched
}

type watched struct {
	job   wire.Job
	meter output.Meter
}

// watchEvery is how often the progress of other components is read. The rate is computed from these readings.
const watchEvery = time.Second

// run reads the progress of other components until the context is done.
func (w *watch) run(ctx context.Context, s *Server) {
	_ = backoff.Every(ctx, watchEvery, func() error { // it fails only with the end of ctx
		w.look(s)
		return nil
	})
}

// look reads the progress of all other components now.
func (w *watch) look(s *Server) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := map[jobName]bool{}
	if s.parts.Load != nil {
		if l := s.parts.Load(); l.Loading {
			now[w.see(kindLoad, loadSubject, "rows", l.Rows, l.Total)] = true
		}
	}
	for _, p := range s.views.Projectors() {
		status := p.Status()
		if b := status.Build; b != nil && b.Step != projectors.StepWaiting && !s.jobs.changing(status.View) {
			name := w.see(kindBuild, status.Projector, "documents", b.Done, b.Total)
			now[name], w.seen[name].job.Phase = true, string(b.Step)
		}
	}
	var runs []consumers.RunStatus
	for _, sender := range s.objects().ExistingRows {
		if status, requested := sender.Status(); requested {
			runs = append(runs, status)
		}
	}
	w.seeExisting(runs)
	for name, other := range w.seen {
		if name.kind != kindExisting && !now[name] && other.job.State == wire.JobRunning {
			other.end()
		}
	}
}

// seeExisting records the latest run of each relay and queue that has one. It forgets the jobs of removed ones.
func (w *watch) seeExisting(runs []consumers.RunStatus) {
	present := map[string]bool{}
	for _, run := range runs {
		present[run.Projector] = true
		running, one := run.State == consumers.RunRunning, w.seen[jobName{kindExisting, run.Projector}]
		if !running && (one == nil || one.job.State != wire.JobRunning) {
			continue
		}
		one = w.seen[w.see(kindExisting, run.Projector, "rows", run.Rows, run.Total)]
		if one.job.Waiting = run.Waiting(); !running {
			one.end()
		}
	}
	maps.DeleteFunc(w.seen, func(name jobName, _ *watched) bool { return name.kind == kindExisting && !present[name.subject] })
}

// see records the progress of one piece of work.
func (w *watch) see(kind, subject, unit string, done, total int64) jobName {
	name := jobName{kind, subject}
	one := w.seen[name]
	if one == nil || one.job.State != wire.JobRunning {
		one = &watched{job: wire.Job{Kind: kind, Subject: subject, Unit: unit, State: wire.JobRunning, Started: time.Now().UTC()}}
		w.seen[name] = one
	}
	one.meter.Observe(done, total)
	one.job.Reading = one.meter.Read()
	return name
}

// end marks the work as ended. The status of its projector or of the load shows whether it succeeded.
func (o *watched) end() {
	o.job.State, o.job.Finished, o.job.Left, o.job.Waiting, o.job.Phase = wire.JobDone, time.Now().UTC(), nil, "", ""
}

func (w *watch) list() []wire.Job {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := make([]wire.Job, 0, len(w.seen))
	for _, one := range w.seen {
		all = append(all, one.job)
	}
	return all
}

// reading returns the progress of running work, or the zero Reading if nothing is running.
func (w *watch) reading(kind, subject string) output.Reading {
	w.mu.Lock()
	defer w.mu.Unlock()
	if one := w.seen[jobName{kind, subject}]; one != nil && one.job.State == wire.JobRunning {
		return one.job.Reading
	}
	return output.Reading{}
}
