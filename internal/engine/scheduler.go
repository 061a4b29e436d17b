package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// step is one piece of work on a deployment. It runs in a goroutine of its own.
type step struct {
	name  string   // steps of one name never run at the same time
	locks []string // nor do steps that share a lock
	run   func(context.Context) error

	// The remaining fields are optional.

	obsolete func() bool // reports whether the running step is to be canceled
	// pause is the time after a failure until the step may start again. Default defaultPause.
	pause      time.Duration
	version    string      // a step of another version does not wait for the end of a pause
	periodic   bool        // the step also pauses after it has succeeded
	background bool        // requests with whenIdle do not wait for the step
	report     func(error) // logs a failure, unless the step failed in the same way before
}

// defaultPause is the default of step.pause.
const defaultPause = time.Second

// request is a step that runs once, for a caller that waits for its result.
type request struct {
	step
	refusal error // the result if the step cannot start at once; nil if the request waits
	// whenIdle makes the step wait until no step is due or running, except requests, steps in the background, and steps
	// that are repeated after a failure.
	whenIdle bool
	done     chan error
}

var (
	// errObsolete is the cause of the context of a step that is no longer needed.
	errObsolete = errors.New("the view was removed or has another definition")
	// errStopping is the result of a request that could not start before the daemon stopped.
	errStopping = errors.New("the daemon is stopping")
)

// scheduler starts steps and learns of their ends. It never waits for a step, so a slow one delays only those that
// need its locks. It is safe for concurrent use.
type scheduler struct {
	woken chan struct{}

	mu        sync.Mutex
	submitted []*request // since the due steps were last asked for
	queue     []*request
	running   map[string]*runningStep // by name
	held      map[string]bool         // the locks of running steps
	ended     []*runningStep          // running steps that have returned
	results   map[string]stepResult   // by name, of steps that have failed or are periodic
	stopped   bool
}

// runningStep is a step that holds its locks.
type runningStep struct {
	request  // done is nil if the step was not requested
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

func newScheduler() *scheduler {
	return &scheduler{
		woken: make(chan struct{}, 1), running: map[string]*runningStep{}, held: map[string]bool{}, results: map[string]stepResult{},
	}
}

// wake makes run ask again which steps are due.
func (s *scheduler) wake() {
	select {
	case s.woken <- struct{}{}:
	default:
	}
}

// submit queues a request, and returns a channel that receives its result.
func (s *scheduler) submit(q request) <-chan error {
	q.done = make(chan error, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		q.done <- errStopping
		return q.done
	}
	s.submitted = append(s.submitted, &q)
	s.wake()
	return q.done
}

// run starts the steps that due returns, in their order, each time that a step has ended or wake was called. due must
// not block. When the context ends, run cancels all steps and waits for them.
func (s *scheduler) run(ctx context.Context, due func() []step) error {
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
		q.done <- errStopping
	}
	s.queue, s.submitted, s.stopped = nil, nil, true
	return context.Cause(ctx)
}

// schedule cancels obsolete steps, and starts the requests and due steps whose locks are free.
func (s *scheduler) schedule(ctx context.Context, running *sync.WaitGroup, due []step) {
	s.mu.Lock()
	defer s.mu.Unlock()
	busy := false
	for _, r := range s.running {
		if r.obsolete != nil && r.obsolete() {
			r.cancel(errObsolete)
		}
		busy = busy || r.done == nil && s.isAwaited(r.step)
	}
	now := time.Now()
	due = slices.DeleteFunc(due, func(st step) bool {
		last := s.results[st.name]
		return last.version == st.version && now.Before(last.until)
	})
	busy = busy || slices.ContainsFunc(due, s.isAwaited)
	s.queue = slices.DeleteFunc(s.queue, func(q *request) bool {
		if (!q.whenIdle || !busy) && s.start(ctx, running, *q) {
			return true
		}
		if q.refusal != nil {
			q.done <- q.refusal
		}
		return q.refusal != nil
	})
	// Steps that have failed come last, so that they cannot keep a lock from the others for ever.
	for _, failed := range []bool{false, true} {
		for _, st := range due {
			if s.hasFailed(st) == failed {
				s.start(ctx, running, request{step: st})
			}
		}
	}
}

// hasFailed reports whether the last attempt of a step has failed. The caller holds mu.
func (s *scheduler) hasFailed(st step) bool {
	last := s.results[st.name]
	return last.err != nil && last.version == st.version
}

// isAwaited reports whether requests with whenIdle wait for a step. The caller holds mu.
func (s *scheduler) isAwaited(st step) bool { return !st.background && !s.hasFailed(st) }

// start starts a step if its name and its locks are free, and reports whether they were. The caller holds mu.
func (s *scheduler) start(ctx context.Context, running *sync.WaitGroup, q request) bool {
	if s.running[q.name] != nil || slices.ContainsFunc(q.locks, func(lock string) bool { return s.held[lock] }) {
		return false
	}
	ctx, cancel := context.WithCancelCause(ctx)
	r := &runningStep{request: q, cancel: cancel}
	s.running[q.name] = r
	for _, lock := range q.locks {
		s.held[lock] = true
	}
	running.Go(func() {
		err := r.run(ctx)
		s.mu.Lock()
		defer s.mu.Unlock()
		r.err, r.canceled = err, ctx.Err() != nil
		cancel(nil)
		s.ended = append(s.ended, r)
		s.wake()
	})
	return true
}

// collect frees the locks of the steps that have ended, and passes on their results. It also queues new requests.
func (s *scheduler) collect() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.ended {
		delete(s.running, r.name)
		for _, lock := range r.locks {
			delete(s.held, lock)
		}
		switch {
		case r.done != nil:
			r.done <- r.err
		case r.canceled, r.err == nil && !r.periodic:
			delete(s.results, r.name)
		default:
			s.beginPause(r)
		}
	}
	s.ended, s.queue, s.submitted = nil, append(s.queue, s.submitted...), nil
}

// beginPause stores the result of a step that must not start again at once. The caller holds mu.
func (s *scheduler) beginPause(r *runningStep) {
	if last := s.results[r.name].err; r.err != nil && (last == nil || last.Error() != r.err.Error()) {
		r.report(r.err)
	}
	pause := cmp.Or(r.pause, defaultPause)
	s.results[r.name] = stepResult{err: r.err, version: r.version, until: time.Now().Add(pause)}
	time.AfterFunc(pause, s.wake)
}

// failures returns the errors of the steps whose last attempt has failed, by name.
func (s *scheduler) failures() map[string]error {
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

// forgetResults removes all results, which also ends all pauses.
func (s *scheduler) forgetResults() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.results)
}

// endPauses lets all steps start again at once.
func (s *scheduler) endPauses() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, result := range s.results {
		result.until = time.Time{}
		s.results[name] = result
	}
}

// endPause lets one step start again at once.
func (s *scheduler) endPause(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.results, name)
}

// isRunning reports whether a step of this name holds its locks.
func (s *scheduler) isRunning(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running[name] != nil
}
