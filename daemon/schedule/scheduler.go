// Package schedule runs the steps of a deployment in goroutines, under named locks, and repeats those that fail.
package schedule

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/broadcast"
)

// Step is one piece of work on a deployment. It runs in a goroutine of its own.
type Step struct {
	Name  string   // steps of one name never run at the same time
	Locks []string // nor do steps that share a lock
	Run   func(context.Context) error

	// The remaining fields are optional.

	Obsolete func() bool // reports whether the running step is to be canceled
	// Pause is the time after a failure until the step may start again. Default defaultPause.
	Pause      time.Duration
	Version    string      // a step of another version does not wait for the end of a pause
	Periodic   bool        // the step also pauses after it has succeeded
	Background bool        // requests with WhenIdle do not wait for the step
	Report     func(error) // logs a failure, unless the step failed in the same way before
}

// defaultPause is the default of Step.Pause.
const defaultPause = time.Second

// Request is a step that runs once, for a caller that waits for its result.
type Request struct {
	Step
	Refusal error // the result if the step cannot start at once; nil if the request waits
	// WhenIdle makes the step wait until no step is due or running, except requests, steps in the background, and steps
	// that are repeated after a failure.
	WhenIdle bool
	done     chan error
}

var (
	// ErrObsolete is the cause of the context of a step that is no longer needed.
	ErrObsolete = errors.New("the view was removed or has another definition")
	// ErrStopping is the result of a request that could not start before the daemon stopped.
	ErrStopping = errors.New("the daemon is stopping")
)

// Scheduler starts steps and learns of their ends. It never waits for a step, so a slow one delays only those that
// need its locks. It is safe for concurrent use.
type Scheduler struct {
	woken chan struct{}
	freed broadcast.Signal // a step has freed its locks

	mu        sync.Mutex
	submitted []*Request // since the due steps were last asked for
	queue     []*Request
	running   map[string]*runningStep // by name
	held      map[string]bool         // the locks of running steps
	ended     []*runningStep          // running steps that have returned
	results   map[string]stepResult   // by name, of steps that have failed or are periodic
	stopped   bool
}

// runningStep is a step that holds its locks.
type runningStep struct {
	Request  // done is nil if the step was not requested
	cancel   context.CancelCauseFunc
	err      error
	canceled bool
}

// stepResult is how a step has ended.
type stepResult struct {
	err     error
	version string
	until   time.Time // the end of its pause
}

// New returns a scheduler that does not run yet.
func New() *Scheduler {
	return &Scheduler{
		woken: make(chan struct{}, 1), running: map[string]*runningStep{}, held: map[string]bool{}, results: map[string]stepResult{},
	}
}

// Wake makes Run ask again which steps are due.
func (s *Scheduler) Wake() {
	select {
	case s.woken <- struct{}{}:
	default:
	}
}

// Submit queues a request, and returns a channel that receives its result.
func (s *Scheduler) Submit(q Request) <-chan error {
	q.done = make(chan error, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		q.done <- ErrStopping
		return q.done
	}
	s.submitted = append(s.submitted, &q)
	s.Wake()
	return q.done
}

// Do submits a step, and returns its result. If ctx ends first, Do returns the cause, and the step continues.
func (s *Scheduler) Do(ctx context.Context, st Step) error {
	select {
	case err := <-s.Submit(Request{Step: st}):
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Run starts the steps that due returns, in their order, each time that a step has ended or Wake was called. due must
// not block. When the context ends, Run cancels all steps and waits for them.
func (s *Scheduler) Run(ctx context.Context, due func() []Step) error {
	var running sync.WaitGroup
	for ctx.Err() == nil {
		// collect comes first. So the due steps are never older than the end of a step or the arrival of a request.
		s.collect()
		s.schedule(ctx, &running, due())
		select {
		case <-s.woken:
		case <-ctx.Done():
		}
	}
	running.Wait()
	s.collect()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, q := range append(s.queue, s.submitted...) {
		q.done <- ErrStopping
	}
	s.queue, s.submitted, s.stopped = nil, nil, true
	return context.Cause(ctx)
}

// schedule cancels obsolete steps, and starts the requests and due steps whose locks are free.
func (s *Scheduler) schedule(ctx context.Context, running *sync.WaitGroup, due []Step) {
	s.mu.Lock()
	defer s.mu.Unlock()
	busy := false
	for _, r := range s.running {
		if r.Obsolete != nil && r.Obsolete() {
			r.cancel(ErrObsolete)
		}
		busy = busy || r.done == nil && s.isAwaited(r.Step)
	}
	now := time.Now()
	due = slices.DeleteFunc(due, func(st Step) bool {
		last := s.results[st.Name]
		return last.version == st.Version && now.Before(last.until)
	})
	busy = busy || slices.ContainsFunc(due, s.isAwaited)
	s.queue = slices.DeleteFunc(s.queue, func(q *Request) bool {
		if (!q.WhenIdle || !busy) && s.start(ctx, running, *q) {
			return true
		}
		if q.Refusal != nil {
			q.done <- q.Refusal
		}
		return q.Refusal != nil
	})
	// Steps that have failed come last, so that they cannot keep a lock from the others for ever.
	for _, failed := range []bool{false, true} {
		for _, st := range due {
			if s.hasFailed(st) == failed {
				s.start(ctx, running, Request{Step: st})
			}
		}
	}
}

// hasFailed reports whether the last attempt of a step has failed. The caller holds mu.
func (s *Scheduler) hasFailed(st Step) bool {
	last := s.results[st.Name]
	return last.err != nil && last.version == st.Version
}

// isAwaited reports whether requests with WhenIdle wait for a step. The caller holds mu.
func (s *Scheduler) isAwaited(st Step) bool { return !st.Background && !s.hasFailed(st) }

// start starts a step if its name and its locks are free, and reports whether they were. The caller holds mu.
func (s *Scheduler) start(ctx context.Context, running *sync.WaitGroup, q Request) bool {
	if s.running[q.Name] != nil || slices.ContainsFunc(q.Locks, func(lock string) bool { return s.held[lock] }) {
		return false
	}
	ctx, cancel := context.WithCancelCause(ctx)
	r := &runningStep{Request: q, cancel: cancel}
	s.running[q.Name] = r
	for _, lock := range q.Locks {
		s.held[lock] = true
	}
	running.Go(func() {
		err := r.Run(ctx)
		s.mu.Lock()
		defer s.mu.Unlock()
		r.err, r.canceled = err, ctx.Err() != nil
		cancel(nil)
		s.ended = append(s.ended, r)
		s.Wake()
	})
	return true
}

// collect frees the locks of the steps that have ended, and passes on their results. It also queues new requests.
func (s *Scheduler) collect() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.ended {
		delete(s.running, r.Name)
		s.freed.Notify()
		for _, lock := range r.Locks {
			delete(s.held, lock)
		}
		switch {
		case r.done != nil:
			r.done <- r.err
		case r.canceled, r.err == nil && !r.Periodic:
			delete(s.results, r.Name)
		default:
			s.beginPause(r)
		}
	}
	s.ended, s.queue, s.submitted = nil, append(s.queue, s.submitted...), nil
}

// beginPause stores the result of a step that must not start again at once. The caller holds mu.
func (s *Scheduler) beginPause(r *runningStep) {
	if last := s.results[r.Name].err; r.err != nil && (last == nil || last.Error() != r.err.Error()) {
		r.Report(r.err)
	}
	pause := cmp.Or(r.Pause, defaultPause)
	s.results[r.Name] = stepResult{err: r.err, version: r.Version, until: time.Now().Add(pause)}
	time.AfterFunc(pause, s.Wake)
}

// Failures returns the errors of the steps whose last attempt has failed, by name.
func (s *Scheduler) Failures() map[string]error {
	s.mu.Lock()
	defer s.mu.Unlock()
	failed := map[string]error{}
	for name, result := range s.results {
		if result.err != nil {
			failed[name] = result.err
		}
	}
	return failed
}

// ForgetResults removes all results, which also ends all pauses.
func (s *Scheduler) ForgetResults() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.results)
}

// EndPauses lets all steps start again at once.
func (s *Scheduler) EndPauses() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, result := range s.results {
		result.until = time.Time{}
		s.results[name] = result
	}
}

// EndPause lets one step start again at once.
func (s *Scheduler) EndPause(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.results, name)
}

// IsRunning reports whether a step of this name holds its locks.
func (s *Scheduler) IsRunning(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running[name] != nil
}

// AwaitEnd blocks until no step of this name holds its locks, or returns the cause of ctx.
func (s *Scheduler) AwaitEnd(ctx context.Context, name string) error {
	_, err := broadcast.Await(ctx, func() (bool, <-chan struct{}) {
		next := s.freed.Next()
		return s.IsRunning(name), next
	}, func(running bool) bool { return !running })
	return err
}
