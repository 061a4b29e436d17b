package httpapi

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
)

// errServerStops is the cause of a job's context when the server stops.
var errServerStops = errors.New("the daemon is stopping")

// maxJobs is how many jobs are remembered. If there are more, those that ended first are forgotten.
const maxJobs = 256

// jobs runs long work in the background, and remembers the last job of each kind and subject. Jobs outlive the request
// that started them, and end when the server stops. Its methods are safe for concurrent use.
type jobs struct {
	log     *slog.Logger
	running sync.WaitGroup

	mu      sync.Mutex
	stopped bool
	last    map[jobName]*job
}

type jobName struct{ kind, subject string }

func newJobs(log *slog.Logger) *jobs { return &jobs{log: log, last: map[jobName]*job{}} }

// jobPlan is a job to be started.
type jobPlan struct {
	kind, subject string
	// besides are other kinds of jobs that must not run on the same subject at the same time. Two jobs of one kind
	// never do.
	besides []string
	unit    string
	// detail is state that only this kind of job has, or nil. It is replaced as a whole, never changed.
	detail any
	// phase returns what the running job does now. It is nil for a job without phases.
	phase func(detail any) string
	// run does the work. If it returns an error, the job has failed.
	run func(ctx context.Context, j *job) error
}

// start starts a job. It reports false if a job that must not run beside it is running, or if the server stops.
func (r *jobs) start(plan jobPlan) (*job, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stopped {
		return nil, false
	}
	for _, kind := range append(plan.besides, plan.kind) {
		if other := r.last[jobName{kind, plan.subject}]; other != nil && other.status().State == wire.JobRunning {
			return nil, false
		}
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	j := &job{cancel: cancel, ended: make(chan struct{}), phase: plan.phase, detail: plan.detail, state: wire.Job{
		Kind: plan.kind, Subject: plan.subject, Unit: plan.unit, State: wire.JobRunning, Started: time.Now().UTC(),
	}}
	r.last[jobName{plan.kind, plan.subject}] = j
	r.forget()
	r.running.Go(func() {
		defer cancel(nil)
		log := r.log.With("kind", plan.kind, "subject", plan.subject)
		log.Info("job started")
		err := plan.run(ctx, j)
		j.finish(err)
		if err != nil {
			log.Warn("job failed", "error", err)
			return
		}
		log.Info("job done", "done", j.status().Done, "unit", plan.unit)
	})
	return j, true
}

// forget removes the jobs that ended first, if there are too many. The caller holds mu.
func (r *jobs) forget() {
	for len(r.last) > maxJobs {
		var oldest *jobName
		var when time.Time
		for name, j := range r.last {
			if s := j.status(); s.State != wire.JobRunning && (oldest == nil || s.Finished.Before(when)) {
				oldest, when = &name, s.Finished
			}
		}
		if oldest == nil {
			return
		}
		delete(r.last, *oldest)
	}
}

// get returns the job of a kind that was started last on a subject, or nil.
func (r *jobs) get(kind, subject string) *job {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last[jobName{kind, subject}]
}

// changing reports whether a rebuild, rollback or retirement of a view is running.
func (r *jobs) changing(view string) bool {
	for _, kind := range []change{changeRebuild, changeRollback, changeRetire} {
		if j := r.get(string(kind), view); j != nil && j.status().State == wire.JobRunning {
			return true
		}
	}
	return false
}

// list returns all jobs with their phases, ordered by their start.
func (r *jobs) list() []wire.Job {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make([]wire.Job, 0, len(r.last))
	for _, j := range r.last {
		status, detail := j.snapshot()
		if j.phase != nil && status.State == wire.JobRunning {
			status.Phase = j.phase(detail)
		}
		all = append(all, status)
	}
	sortJobs(all)
	return all
}

func sortJobs(all []wire.Job) {
	slices.SortFunc(all, func(a, b wire.Job) int {
		return cmp.Or(a.Started.Compare(b.Started), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Subject, b.Subject))
	})
}

// stop ends the running jobs and waits for their end. After that no job can be started.
func (r *jobs) stop() {
	r.mu.Lock()
	r.stopped = true
	for _, j := range r.last {
		j.cancel(errServerStops)
	}
	r.mu.Unlock()
	r.running.Wait()
}

// job is a job that was started. Its methods are safe for concurrent use.
type job struct {
	cancel context.CancelCauseFunc // ends the job early
	ended  chan struct{}           // closed when it has ended
	phase  func(detail any) string // see jobPlan

	mu     sync.Mutex
	meter  output.Meter
	state  wire.Job // Reading is set at the end
	detail any
}

// progress sets how much is done, and the total. The total is 0 while it is not known, and may change.
func (j *job) progress(done, total int64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.meter.Observe(done, total)
}

// retrying records the error that the job is retrying after. "" means that it is not retrying.
func (j *job) retrying(reason string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.state.Retrying = reason
}

// count sets the unit of the progress, which changes with the phase of the work.
func (j *job) count(unit string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.state.Unit != unit {
		j.state.Unit, j.meter = unit, output.Meter{}
	}
}

// change replaces the detail with the result of edit.
func (j *job) change(edit func(detail any) any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.detail = edit(j.detail)
}

func (j *job) finish(err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	defer close(j.ended)
	j.state.Reading, j.state.Finished, j.state.State = j.meter.Read(), time.Now().UTC(), wire.JobDone
	j.state.Left, j.state.Retrying = nil, ""
	if seconds := j.state.Finished.Sub(j.state.Started).Seconds(); seconds > 0 {
		j.state.Rate = float64(j.state.Done) / seconds // the average of the whole job
	}
	if err != nil {
		j.state.State, j.state.Error = wire.JobFailed, err.Error()
	}
}

// status returns the state and progress of the job.
func (j *job) status() wire.Job {
	status, _ := j.snapshot()
	return status
}

// snapshot returns the status of the job, with its detail at the same moment.
func (j *job) snapshot() (wire.Job, any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	status := j.state
	if status.State == wire.JobRunning {
		if status.Reading = j.meter.Read(); status.Retrying != "" {
			status.Left = nil
		}
	}
	return status, j.detail
}
